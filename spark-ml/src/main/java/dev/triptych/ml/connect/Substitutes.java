package dev.triptych.ml.connect;

import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.ml.classification.FMClassifier;
import org.apache.spark.ml.classification.LinearSVC;
import org.apache.spark.ml.classification.LinearSVCModel;
import org.apache.spark.ml.classification.LogisticRegression;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.classification.MultilayerPerceptronClassificationModel;
import org.apache.spark.ml.classification.MultilayerPerceptronClassifier;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.Params;
import org.apache.spark.ml.recommendation.ALS;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.regression.FMRegressionModel;
import org.apache.spark.ml.regression.FMRegressor;
import org.apache.spark.ml.regression.GeneralizedLinearRegression;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegression;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Dataset;

/**
 * Estimators that fit with Triptych but save and load as MLlib's. The server substitutes a class in
 * all three operations, and a client without the Python package could not load a pipeline that
 * names a Triptych class. They are public only for the server's service loader.
 */
final class Substitutes {
  private Substitutes() {}

  private static <T extends Params> T withParams(Params from, T to) {
    return from.copyValues(to, ParamMap.empty());
  }

  public static final class ForFMClassifier extends FMClassifier {
    public ForFMClassifier() {}

    public ForFMClassifier(String uid) {
      super(uid);
    }

    @Override
    public FMClassificationModel fit(Dataset<?> data) {
      return withParams(this, new dev.triptych.ml.classification.FMClassifier(uid())).fit(data);
    }

    @Override
    public MLWriter write() {
      return withParams(this, new FMClassifier(uid())).write();
    }
  }

  public static final class ForLinearSVC extends LinearSVC {
    public ForLinearSVC() {}

    public ForLinearSVC(String uid) {
      super(uid);
    }

    @Override
    public LinearSVCModel fit(Dataset<?> data) {
      return withParams(this, new dev.triptych.ml.classification.LinearSVC(uid())).fit(data);
    }

    @Override
    public MLWriter write() {
      return withParams(this, new LinearSVC(uid())).write();
    }
  }

  public static final class ForLogisticRegression extends LogisticRegression {
    public ForLogisticRegression() {}

    public ForLogisticRegression(String uid) {
      super(uid);
    }

    @Override
    public LogisticRegressionModel fit(Dataset<?> data) {
      return withParams(this, new dev.triptych.ml.classification.LogisticRegression(uid()))
          .fit(data);
    }

    @Override
    public MLWriter write() {
      return withParams(this, new LogisticRegression(uid())).write();
    }
  }

  public static final class ForMultilayerPerceptronClassifier
      extends MultilayerPerceptronClassifier {
    public ForMultilayerPerceptronClassifier() {}

    public ForMultilayerPerceptronClassifier(String uid) {
      super(uid);
    }

    @Override
    public MultilayerPerceptronClassificationModel fit(Dataset<?> data) {
      return withParams(
              this, new dev.triptych.ml.classification.MultilayerPerceptronClassifier(uid()))
          .fit(data);
    }

    @Override
    public MLWriter write() {
      return withParams(this, new MultilayerPerceptronClassifier(uid())).write();
    }
  }

  public static final class ForALS extends ALS {
    public ForALS() {}

    public ForALS(String uid) {
      super(uid);
    }

    @Override
    public ALSModel fit(Dataset<?> data) {
      return withParams(this, new dev.triptych.ml.recommendation.ALS(uid())).fit(data);
    }

    @Override
    public MLWriter write() {
      return withParams(this, new ALS(uid())).write();
    }
  }

  public static final class ForFMRegressor extends FMRegressor {
    public ForFMRegressor() {}

    public ForFMRegressor(String uid) {
      super(uid);
    }

    @Override
    public FMRegressionModel fit(Dataset<?> data) {
      return withParams(this, new dev.triptych.ml.regression.FMRegressor(uid())).fit(data);
    }

    @Override
    public MLWriter write() {
      return withParams(this, new FMRegressor(uid())).write();
    }
  }

  public static final class ForGeneralizedLinearRegression extends GeneralizedLinearRegression {
    public ForGeneralizedLinearRegression() {}

    public ForGeneralizedLinearRegression(String uid) {
      super(uid);
    }

    @Override
    public GeneralizedLinearRegressionModel fit(Dataset<?> data) {
      return withParams(this, new dev.triptych.ml.regression.GeneralizedLinearRegression(uid()))
          .fit(data);
    }

    @Override
    public MLWriter write() {
      return withParams(this, new GeneralizedLinearRegression(uid())).write();
    }
  }

  public static final class ForLinearRegression extends LinearRegression {
    public ForLinearRegression() {}

    public ForLinearRegression(String uid) {
      super(uid);
    }

    @Override
    public LinearRegressionModel fit(Dataset<?> data) {
      return withParams(this, new dev.triptych.ml.regression.LinearRegression(uid())).fit(data);
    }

    @Override
    public MLWriter write() {
      return withParams(this, new LinearRegression(uid())).write();
    }
  }
}
