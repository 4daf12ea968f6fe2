import java.util.List;
import org.apache.spark.SparkConf;
import org.apache.spark.api.java.JavaSparkContext;

/** A Spark job that adds up the numbers in one folder of HDFS, and writes the sum into another. */
public class Sum {
  public static void main(String[] args) {
    try (var spark = new JavaSparkContext(new SparkConf().setAppName("sum"))) {
      long sum = spark.textFile(args[0]).map(Long::parseLong).reduce(Long::sum);
      spark.parallelize(List.of("sum " + sum), 1).saveAsTextFile(args[1]);
    }
  }
}
