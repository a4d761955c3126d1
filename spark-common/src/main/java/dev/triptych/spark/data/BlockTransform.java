package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import java.io.Serializable;
import java.util.function.UnaryOperator;

/** Changes the labels, weights or features of a block, and keeps its rows in order. */
public interface BlockTransform extends UnaryOperator<ExampleBlock>, Serializable {}
