package io.garboard.core.auth;

/**
 * The identity of a request's caller.
 *
 * @param user the user name; empty for an anonymous caller
 * @param revision the auth revision at which the user was authenticated; 0 for an anonymous caller
 */
public record AuthInfo(String user, long revision) {

    public static final AuthInfo ANONYMOUS = new AuthInfo("", 0);
}
