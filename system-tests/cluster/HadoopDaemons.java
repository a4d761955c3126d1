import java.util.List;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.datanode.DataNode;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.service.Service;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.nodemanager.NodeManager;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;

/** Runs an empty HDFS and a one-node YARN in this JVM, configured by the class path's XML files. */
@SuppressWarnings("DefaultPackage")
final class HadoopDaemons {
  private HadoopDaemons() {}

  public static void main(String[] args) throws Exception {
    // Daemons that have started would keep the JVM alive after a failure.
    Thread.currentThread()
        .setUncaughtExceptionHandler(
            (thread, failure) -> {
              thread.getThreadGroup().uncaughtException(thread, failure);
              Runtime.getRuntime().halt(1);
            });
    DefaultMetricsSystem.setMiniClusterMode(true);
    NameNode.format(new HdfsConfiguration());
    NameNode.createNameNode(args, new HdfsConfiguration());
    DataNode data = DataNode.createDataNode(args, new HdfsConfiguration());
    for (Service service : List.of(new ResourceManager(), new NodeManager())) {
      service.init(new YarnConfiguration());
      service.start();
    }
    while (!data.isDatanodeFullyStarted()) {
      Thread.sleep(100);
    }
    System.out.println("Hadoop is ready");
  }
}
