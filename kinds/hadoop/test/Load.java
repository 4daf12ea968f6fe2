import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.IOUtils;

/** Writes numbers into a folder until /running is deleted: most into one open file, and each tenth into a file of its own. */
public class Load {
  public static void main(String[] args) throws Exception {
    var running = java.nio.file.Path.of("/running");
    var hdfs = FileSystem.get(new Configuration());
    var log = hdfs.create(new Path(args[0], "log"));
    int number = 0;
    int errors = 0;

    try (var acknowledged = new PrintWriter("/acknowledged")) {
      for (Files.createFile(running); Files.exists(running); Thread.sleep(200)) {
        number++;
        try {
          if (number % 10 == 0) {
            try (var file = hdfs.create(new Path(args[0], "file-" + number))) {
              write(file, number);
            }
          } else {
            log = log != null ? log : hdfs.create(new Path(args[0], "log-" + number));
            write(log, number);
            log.hsync();
          }
          acknowledged.println(number);
        } catch (IOException e) {
          System.out.println(number + ": " + e.toString().lines().findFirst().orElseThrow());
          errors++;

          if (number % 10 != 0) {
            IOUtils.closeStream(log);
            log = null;
          }
        }
      }
    }

    System.out.println((number - errors) + " writes were acknowledged, and " + errors + " had an error");
  }

  private static void write(FSDataOutputStream file, int number) throws IOException {
    file.write((number + "\n").getBytes(StandardCharsets.UTF_8));
  }
}
