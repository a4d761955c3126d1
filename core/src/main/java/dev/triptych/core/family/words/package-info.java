/**
 * Word embeddings: the model {@link dev.triptych.core.family.words.SkipGram}, its rows, its rules
 * for the planner, and its local trainer.
 */
@NullMarked
package dev.triptych.core.family.words;

import org.jspecify.annotations.NullMarked;
