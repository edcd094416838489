import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's command line tools one after the other in one JVM. Each line of the input has, separated by tabs, the
 * file that the tool reads as its input, its class, and its arguments. Its output is followed by the line "exit STATUS".
 */
public class Tools {
  static Integer status;

  static class Exited extends Error {}

  public static void main(String[] args) throws Exception {
    var commands = new BufferedReader(new InputStreamReader(System.in));
    List<Runnable> hooks = new ArrayList<>();
    PrintStream out = System.out, nowhere = new PrintStream(OutputStream.nullOutputStream());
    Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
    Exit.setExitProcedure((code, message) -> {
      // A tool may catch the error below, print it, and exit again.
      if (status == null) status = code;
      System.setOut(nowhere);
      System.setErr(nowhere);
      throw new Exited();
    });
    for (String line; (line = commands.readLine()) != null; ) {
      String[] words = line.split("\t");
      status = null;
      System.setOut(out);
      System.setErr(out);
      System.setIn(new FileInputStream(words[0]));
      try {
        Class.forName(words[1]).getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(words, 2, words.length));
      } catch (InvocationTargetException e) {
        if (status == null) {
          e.getCause().printStackTrace();
          status = 1;
        }
      }
      hooks.forEach(Runnable::run);
      hooks.clear();
      out.println("\nexit " + (status == null ? 0 : status));
    }
  }
}
