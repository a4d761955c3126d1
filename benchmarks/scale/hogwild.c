// The native baseline for one-hot data: one epoch of a factorization machine, trained by two
// lock-free threads with AdaGrad in single precision. Compile with -DFACTORS=k -DLOGISTIC=0|1.
#include <math.h>
#include <stddef.h>

enum { WIDTH = FACTORS + 1 };

// A feature's factors and linear weight, followed by the sums of their squared gradients.
typedef struct {
  float weights[WIDTH], sums[WIDTH];
} Feature;

static float score(const Feature *model, const int *row, int length, float totals[FACTORS]) {
  float result = 0;
  for (int k = 0; k < FACTORS; k++) totals[k] = 0;
  for (int e = 0; e < length; e++) {
    const float *weights = model[row[e]].weights;
    result += weights[FACTORS];
    for (int k = 0; k < FACTORS; k++) {
      result += weights[k] * totals[k];
      totals[k] += weights[k];
    }
  }
  return result;
}

void train(Feature *model, const int *rows, const float *labels, int count, int length, float offset,
           float step, float decay) {
#pragma omp parallel for num_threads(2)
  for (int r = 0; r < count; r++) {
    const int *row = rows + (size_t)r * length;
    float totals[FACTORS], gradient[WIDTH];
    float prediction = offset + score(model, row, length, totals);
    float error = (LOGISTIC ? 1 / (1 + expf(-prediction)) : prediction) - labels[r];
    for (int e = 0; e < length; e++) {
      Feature *feature = model + row[e];
      for (int k = 0; k < FACTORS; k++) gradient[k] = error * (totals[k] - feature->weights[k]);
      gradient[FACTORS] = error;
      for (int k = 0; k < WIDTH; k++) {
        float slope = gradient[k] + decay * feature->weights[k];
        feature->sums[k] += slope * slope;
        feature->weights[k] -= step * slope / sqrtf(feature->sums[k]);
      }
    }
  }
}

void predict(const Feature *model, const int *rows, float *scores, int count, int length, float offset) {
  float totals[FACTORS];
  for (int r = 0; r < count; r++) scores[r] = offset + score(model, rows + (size_t)r * length, length, totals);
}
