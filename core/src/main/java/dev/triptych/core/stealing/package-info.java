/** Work stealing: fast asynchronous workers train on the rows of slow ones. Internal. */
@NullMarked
package dev.triptych.core.stealing;

import org.jspecify.annotations.NullMarked;
