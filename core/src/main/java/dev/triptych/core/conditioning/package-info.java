/**
 * Rewrites a problem as an equivalent one that is better conditioned. Start at {@link
 * dev.triptych.core.conditioning.Standardization}.
 */
@NullMarked
package dev.triptych.core.conditioning;

import org.jspecify.annotations.NullMarked;
