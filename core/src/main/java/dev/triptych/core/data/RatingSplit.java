package dev.triptych.core.data;

import java.io.Serializable;

/**
 * Holds out random ratings of the first users, whose numbers are random. Validating a user takes
 * all of that user's ratings, so fewer users make it cheaper.
 *
 * @param share of the ratings of these users
 */
public record RatingSplit(int numUsers, double share, long seed) implements Serializable {
  /** A user who lost many more ratings would no longer resemble the others. */
  private static final double USUAL_SHARE = 0.1;

  private static final int MIN_USERS = 500;

  /** Holds out about this share of all ratings. */
  public static RatingSplit of(double fraction, int allUsers, long seed) {
    int numUsers = (int) Math.min(allUsers, Math.max(MIN_USERS, allUsers * fraction / USUAL_SHARE));
    return new RatingSplit(numUsers, fraction * allUsers / numUsers, seed);
  }

  private boolean holdsOut(int user, int item) {
    return user < numUsers
        && (IndexPermutation.mix(IndexPermutation.mix(seed + user) + item) >>> 11) * 0x1p-53
            < share;
  }

  /** Returns the training ratings of {@link RatingRows} by user. */
  public ExampleBlock training(ExampleBlock block) {
    return block.label(0) >= numUsers
        ? block
        : RatingRows.filter(block, (user, item) -> !holdsOut(user, item));
  }

  /** The same of rows by item. */
  public ExampleBlock trainingByItem(ExampleBlock block) {
    return RatingRows.filter(block, (item, user) -> !holdsOut(user, item));
  }

  public ExampleBlock heldOut(ExampleBlock block) {
    return RatingRows.filter(block, this::holdsOut);
  }
}
