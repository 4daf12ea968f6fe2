import java.io.IOException;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.IntWritable;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.mapreduce.Mapper;
import org.apache.hadoop.mapreduce.lib.input.FileInputFormat;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.hadoop.mapreduce.lib.reduce.IntSumReducer;

/** A MapReduce job that counts the numbers in a folder by their remainders. */
public class Remainders extends Mapper<Object, Text, IntWritable, IntWritable> {
  @Override
  protected void map(Object place, Text line, Context context) throws IOException, InterruptedException {
    context.write(new IntWritable(Integer.parseInt(line.toString()) % 3), new IntWritable(1));
  }

  public static void main(String[] args) throws Exception {
    var job = Job.getInstance();
    for (var size : new String[] {"yarn.app.mapreduce.am.resource.mb", "mapreduce.map.memory.mb", "mapreduce.reduce.memory.mb"}) {
      job.getConfiguration().setInt(size, 640); // two fit on a node
    }

    job.setJobName("remainders");
    job.setJarByClass(Remainders.class);
    job.setMapperClass(Remainders.class);
    job.setReducerClass(IntSumReducer.class);
    job.setNumReduceTasks(2);
    job.setOutputKeyClass(IntWritable.class);
    job.setOutputValueClass(IntWritable.class);

    FileInputFormat.addInputPath(job, new Path(args[0]));
    FileOutputFormat.setOutputPath(job, new Path(args[1]));
    System.exit(job.waitForCompletion(true) ? 0 : 1);
  }
}
