package dev.triptych.spark.allreduce;

/**
 * Ring all-reduce as a plan (Patarasuk, Yuan 2009; "reduce-scatter, then all-gather"). The vector
 * is cut into n chunks; chunk c starts at node c and travels round the ring along 2(n−1) hops, to
 * node c+1, c+2, …, modulo n. At hops 1 to n−1 the receiver adds its own values, so that after hop
 * n−1 the sum is complete; at the other hops it takes the sum over. In step s node i thus sends
 * chunk i−s to node i+1. A chunk's values are added in the order x_c + x_(c+1) + … + x_(c−1),
 * whatever the timing.
 *
 * <p>Chunks are cut into pieces that travel by themselves, so that a node passes on the first piece
 * while the next one arrives. Every node sends 2(n−1)/n of the vector when n divides its length;
 * all nodes together always send exactly 2(n−1) vectors. Immutable.
 *
 * @param numNodes n ≥ 1
 * @param length of the vector, ≥ 0, also less than n
 * @param pieceLength longest piece, ≥ 1
 */
record RingPlan(int numNodes, int length, int pieceLength) {
  RingPlan {
    if (numNodes < 1 || length < 0 || pieceLength < 1) {
      throw new IllegalArgumentException(
          "ring of " + numNodes + " nodes, " + length + " values, chunks of " + pieceLength);
    }
  }

  /** 2(n−1): how often a piece is sent, and the number of steps. */
  int numHops() {
    return 2 * (numNodes - 1);
  }

  /** Whether the receiver adds at this hop (1 to 2(n−1)); else it takes over. */
  boolean isSum(int hop) {
    return hop < numNodes;
  }

  /** The chunk that a node sends in a step, 0 to 2(n−1)−1: its hop step+1. */
  int chunkSent(int node, int step) {
    return Math.floorMod(node - step, numNodes);
  }

  /** Pieces of a chunk; 0 when it is empty. */
  int numPieces(int chunk) {
    int values = cut(chunk + 1) - cut(chunk);
    return values == 0 ? 0 : (values - 1) / pieceLength + 1;
  }

  /** First value of a piece. */
  int begin(int chunk, int piece) {
    return cut(chunk) + piece * pieceLength;
  }

  /** After the last value of a piece. */
  int end(int chunk, int piece) {
    return (int) Math.min(cut(chunk + 1), (long) begin(chunk, piece) + pieceLength);
  }

  /** Pieces that a node sends in all steps. */
  int numPiecesSent(int node) {
    int pieces = 0;
    for (int step = 0; step < numHops(); step++) {
      pieces += numPieces(chunkSent(node, step));
    }
    return pieces;
  }

  /** Pieces that a node receives in all steps: what the node before it sends. */
  int numPiecesReceived(int node) {
    return numPiecesSent(Math.floorMod(node - 1, numNodes));
  }

  /** Whether there is such a piece, on its way by such a hop. */
  boolean has(PieceHeader at) {
    return at.sequence() >= 0
        && at.chunk() >= 0
        && at.chunk() < numNodes
        && at.hop() >= 1
        && at.hop() <= numHops()
        && at.piece() >= 0
        && at.piece() < numPieces(at.chunk());
  }

  private int cut(int chunk) {
    return (int) ((long) length * chunk / numNodes);
  }
}
