package samsa;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * `list JAR` prints the methods with a cluster in this jar. `run METHOD…` runs such methods, and
 * prints one line of JSON for each of their clusters.
 */
public final class Main implements TestExecutionListener {
  private static final Set<String> WITH_CLUSTER = Set.of("ClusterTest", "ClusterTests", "ClusterTemplate", "ClusterTestDefaults");
  /** The tests print to System.out, and replace it. */
  private static final PrintStream out = System.out;

  /** Kafka's limit of a minute assumes brokers that start as threads, on a machine that runs one test. */
  private static final long HANG_MINUTES = 5;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private Future<?> hang = CompletableFuture.completedFuture(null);

  static volatile String missingObject;
  static volatile Path keptFolder;
  private long beginMs;

  public static void main(String[] args) throws Exception {
    System.setOut(System.err);
    // A runner that is killed cannot stop its JVMs.
    ProcessHandle.current().parent().ifPresent(runner -> runner.onExit().thenRun(Main::end));
    var words = List.of(args).subList(1, args.length);
    if (args[0].equals("list")) {
      list(words.get(0));
    } else {
      var classes = words.stream().map(word -> DiscoverySelectors.selectClass(word.split("#")[0])).distinct().toList();
      LauncherFactory.create().execute(request(classes, words::contains), new Main());
    }
    end();
  }

  /** Tests leave threads behind, and some of them guard System.exit. */
  private static void end() {
    ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
    Runtime.getRuntime().halt(0);
  }

  private static String nameOf(MethodSource method) {
    return method.getClassName() + "#" + method.getMethodName();
  }

  private static LauncherDiscoveryRequest request(List<? extends DiscoverySelector> selectors, Predicate<String> isChosen) {
    PostDiscoveryFilter filter = found -> FilterResult.includedIf(
        !(found.getSource().orElse(null) instanceof MethodSource method) || hasCluster(method) && isChosen.test(nameOf(method)));
    return LauncherDiscoveryRequestBuilder.request().selectors(selectors).filters(filter)
        .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
        .configurationParameter("junit.jupiter.execution.timeout.mode", "disabled").build();
  }

  private static boolean hasCluster(MethodSource method) {
    return Stream.of(method.getJavaMethod().getAnnotations()).anyMatch(each -> WITH_CLUSTER.contains(each.annotationType().getSimpleName()));
  }

  /** Loads only classes that name a cluster, because the others need libraries that are not here. */
  private static void list(String jar) throws Exception {
    var classes = new ArrayList<DiscoverySelector>();
    try (var zip = new java.util.zip.ZipFile(jar)) {
      for (var entry : Collections.list(zip.entries())) {
        String text = new String(zip.getInputStream(entry).readAllBytes(), "ISO-8859-1");
        if (!entry.getName().endsWith(".class") || WITH_CLUSTER.stream().noneMatch(name -> text.contains("/" + name + ";"))) continue;
        classes.add(DiscoverySelectors.selectClass(entry.getName().replace(".class", "").replace('/', '.')));
      }
    }
    var plan = LauncherFactory.create().discover(request(classes, name -> true));
    for (var root : plan.getRoots()) {
      for (var each : plan.getDescendants(root)) {
        if (each.getSource().orElse(null) instanceof MethodSource method) out.println(nameOf(method));
      }
    }
  }

  private static void print(Map<String, Object> fields) {
    out.println(Wait.unchecked(() -> new ObjectMapper().writeValueAsString(fields)));
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    missingObject = null;
    keptFolder = null;
    beginMs = System.currentTimeMillis();
    if (test.isTest()) hang = timer.schedule(Thread.currentThread()::interrupt, HANG_MINUTES, TimeUnit.MINUTES);
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    report(test, "disabled", reason);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    hang.cancel(false);
    var why = result.getThrowable().map(Utils::stackTrace);
    if (why.isPresent()) report(test, "failed", missingObject == null ? why.get() : "needs " + missingObject);
    else if (test.isTest()) report(test, "passed", "");
    // The next run can continue after this method.
    if (test.isContainer() && test.getSource().orElse(null) instanceof MethodSource method) print(Map.of("done", nameOf(method)));
  }

  private void report(TestIdentifier test, String outcome, String why) {
    if (!(test.getSource().orElse(null) instanceof MethodSource method)) {
      System.err.println(test.getDisplayName() + ": " + why);
      return;
    }
    print(Map.of(
        "method", nameOf(method),
        "run", test.getUniqueIdObject().getLastSegment().getValue().replaceAll("^#(\\d+)$|.*", "$1"),
        "cluster", test.getDisplayName(),
        "outcome", outcome,
        "why", why,
        "folder", keptFolder == null ? "" : keptFolder.toString(),
        "ms", System.currentTimeMillis() - beginMs));
    if (outcome.equals("disabled")) print(Map.of("done", nameOf(method)));
  }
}
