/** TLS as configured by etcd's flags. Certificates and trusted CAs are reloaded at runtime. */
@NullMarked
package io.garboard.proxy.tls;

import org.jspecify.annotations.NullMarked;
