package io.garboard.proxy;

/** The etcd versions, such as {@code 3.7.1}, that this member reports in {@code /version} and in its metrics. */
public record Versions(String server, String cluster, String storage) {}
