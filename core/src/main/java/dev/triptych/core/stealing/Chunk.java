package dev.triptych.core.stealing;

/**
 * The consecutive blocks {@code firstBlock..endBlock} of one worker's rows; the unit that moves.
 */
public record Chunk(int owner, int firstBlock, int endBlock) {}
