/** What fills the store: by kind and namespace, and which objects. */
@NullMarked
package io.garboard.console.space;

import org.jspecify.annotations.NullMarked;
