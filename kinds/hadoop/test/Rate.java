import java.io.IOException;
import java.util.Random;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.util.GenericOptionsParser;

/** Prints the kilobytes per second with which it fills a folder with files of 32 MB. */
public class Rate {
  private static final int PASSES = 3;
  private static final int FILES = 16;
  private static final int MEGABYTES = 32;

  public static void main(String[] args) throws IOException {
    var folder = new Path("/rate");
    var hdfs = folder.getFileSystem(new GenericOptionsParser(args).getConfiguration());

    fill(hdfs, folder); // lets Java compile the code

    long began = System.nanoTime();
    for (int pass = 0; pass < PASSES; pass++) {
      fill(hdfs, folder);
    }
    System.out.println(Math.round(PASSES * FILES * MEGABYTES * 1024 / ((System.nanoTime() - began) / 1e9)));

    hdfs.delete(folder, true);
  }

  private static void fill(FileSystem hdfs, Path folder) throws IOException {
    var megabyte = new byte[1 << 20];
    new Random().nextBytes(megabyte);

    for (int number = 0; number < FILES; number++) {
      try (var file = hdfs.create(new Path(folder, "file-" + number))) {
        for (int i = 0; i < MEGABYTES; i++) {
          file.write(megabyte);
        }
      }
    }
  }
}
