/**
 * Binary formats: {@link dev.triptych.core.codec.RecordCodec} for messages between processes, and
 * {@link dev.triptych.core.codec.StateWriter} for the state that a later run resumes.
 */
@NullMarked
package dev.triptych.core.codec;

import org.jspecify.annotations.NullMarked;
