/**
 * Decorates a member to encrypt values before they are proposed and to decrypt them after they are read. Also creates
 * and rotates the keys. The entry point is {@link io.garboard.encryption.member.MemberEncryption}.
 */
@NullMarked
package io.garboard.encryption.member;

import org.jspecify.annotations.NullMarked;
