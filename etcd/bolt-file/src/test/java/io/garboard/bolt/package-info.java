@org.jspecify.annotations.NullMarked
package io.garboard.bolt;
