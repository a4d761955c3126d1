package dev.triptych.spark.read;

import dev.triptych.core.OptionName;

/** The order of day and month in dates such as 03/04/2024. */
public enum DateOrder implements OptionName {
  DMY,
  MDY
}
