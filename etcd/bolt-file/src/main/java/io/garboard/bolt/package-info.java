/**
 * A sequential writer and a validating reader for bbolt's file format, version 2, which etcd uses for its data and its
 * snapshots.
 *
 * <p>All numbers are little-endian, as bbolt writes them on common machines. Fields follow their byte offsets:
 *
 * <pre>
 * page     0 page number u64   8 flags u16 (1 branch, 2 leaf, 4 meta, 16 free list)   10 entries u16   12 overflow pages u32
 * meta     16 magic u32   20 version u32   24 page size u32   28 flags u32   32 root bucket (page u64, sequence u64)
 *          48 free list u64 (all ones: none)   56 number of pages u64   64 transaction u64   72 FNV-1a of bytes 16 to 71 u64
 * leaf     16 for each entry: flags u32 (1: a bucket), offset u32, key size u32, value size u32; then keys, each before its value
 * branch   16 for each entry: offset u32, key size u32, child page u64; then keys, each the first key of its child
 * </pre>
 * An entry's offset locates its key, relative to the entry. A bucket's value has the form of the meta page's root
 * bucket; if its page is 0, an inline leaf page follows in the value.
 *
 * <p>Source: bbolt's {@code internal/common}.
 */
@org.jspecify.annotations.NullMarked
package io.garboard.bolt;
