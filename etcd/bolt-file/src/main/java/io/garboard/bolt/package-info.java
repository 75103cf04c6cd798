/**
 * bbolt's file format, version 2: the files that etcd keeps its data in and hands out as snapshots. A writer from front to
 * back, and a reader that trusts nothing.
 *
 * <p>All numbers are little-endian, as bbolt has them on the machines that it is run on:
 *
 * <pre>
 * page     0 its number u64   8 flags u16 (1 branch, 2 leaf, 4 meta, 16 free list)   10 entries u16   12 further pages that it spans u32
 * meta     16 magic u32   20 version u32   24 page size u32   28 flags u32   32 root bucket (number u64, sequence u64)
 *          48 free list u64 (all ones: none)   56 number of pages u64   64 transaction u64   72 FNV-1a of bytes 16 to 71 u64
 * leaf     16 for each entry: flags u32 (1: a bucket), place u32, key's size u32, value's size u32; then keys, each before its value
 * branch   16 for each entry: place u32, key's size u32, page u64; then keys, each the first one on that page
 * </pre>
 *
 * A place is counted from the entry that has it. A bucket's value is a root bucket as in the meta page; if its number is 0,
 * a leaf page follows in the value itself.
 *
 * <p>Source: bbolt's {@code internal/common}.
 */
@org.jspecify.annotations.NullMarked
package io.garboard.bolt;
