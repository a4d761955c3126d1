/**
 * Matrix factorizations of ratings and implicit feedback: the model {@link
 * dev.triptych.core.family.ratings.ItemFactors}, its rows and solvers, and its rules for the
 * planner.
 */
@NullMarked
package dev.triptych.core.family.ratings;

import org.jspecify.annotations.NullMarked;
