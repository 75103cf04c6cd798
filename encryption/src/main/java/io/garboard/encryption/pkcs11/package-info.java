/** The {@code pkcs11} key service, which uses AES keys in a PKCS#11 token (an HSM) or in a PKCS#12 file. */
@NullMarked
package io.garboard.encryption.pkcs11;

import org.jspecify.annotations.NullMarked;
