package io.garboard.core.service;

/**
 * The software that a member runs. Either component is empty if the member's release does not report it.
 *
 * @param version Garboard's version, not that of the etcd API
 * @param backend the name of the member's backend
 */
public record MemberSoftware(String version, String backend) {

    public static final MemberSoftware UNKNOWN = new MemberSoftware("", "");
}
