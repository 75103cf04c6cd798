/**
 * What fills a member, who uses it, and how it is: answers to the questions of a bad day, for the console in the browser
 * and for the terminal. A client of the member's ports from within, with no way of its own into the core.
 */
@NullMarked
package io.garboard.console;

import org.jspecify.annotations.NullMarked;
