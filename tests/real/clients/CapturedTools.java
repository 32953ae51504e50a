import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Scanner;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's tools in one JVM as if each had a process of its own. A line of the input has a class,
 * its standard input and its arguments, each in Base64. The answer is "ended CODE OUTPUT ERRORS".
 */
public class CapturedTools {
  static final ByteArrayOutputStream output = new ByteArrayOutputStream();
  static final ByteArrayOutputStream errors = new ByteArrayOutputStream();
  static final List<Runnable> hooks = new ArrayList<>();
  static String result;

  /** Tools catch the error that replaces an exit, so only the first exit counts. */
  static void end(int code) {
    if (result == null) result = code + " " + encoded(output) + " " + encoded(errors);
  }

  static String encoded(ByteArrayOutputStream bytes) {
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }

  public static void main(String[] args) throws Exception {
    Scanner requests = new Scanner(System.in);
    PrintStream answers = System.out;
    // The logger keeps the stream that it finds first, and a tool's own logger writes to standard error.
    System.setOut(System.err);
    org.slf4j.LoggerFactory.getLogger("tools").error("started");
    System.setOut(new PrintStream(output, true, UTF_8));
    System.setErr(new PrintStream(errors, true, UTF_8));
    Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
    Exit.setExitProcedure((code, message) -> {
      end(code);
      throw new Error("exit");
    });
    while (requests.hasNextLine()) {
      String[] words = Arrays.stream(requests.nextLine().split(" ", -1))
          .map(word -> new String(Base64.getDecoder().decode(word), UTF_8))
          .toArray(String[]::new);
      System.setIn(new ByteArrayInputStream(words[1].getBytes(UTF_8)));
      Object arguments = Arrays.copyOfRange(words, 2, words.length);
      try {
        Class.forName(words[0]).getMethod("main", String[].class).invoke(null, arguments);
        end(0);
      } catch (InvocationTargetException thrown) {
        thrown.getCause().printStackTrace();
        end(1);
      }
      hooks.forEach(Runnable::run);
      answers.println("ended " + result);
      hooks.clear();
      output.reset();
      errors.reset();
      result = null;
    }
  }
}
