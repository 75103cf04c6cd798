/** The rules for which writes an encryption state allows and how it changes, shared by members and proxies. */
@NullMarked
package io.garboard.core.encryption.rules;

import org.jspecify.annotations.NullMarked;
