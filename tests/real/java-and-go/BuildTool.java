import java.util.spi.ToolProvider;

/** Runs the tests in its own JVM as a build server does, and lives on until their clusters have ended. */
class BuildTool {
    public static void main(String[] arguments) {
        ToolProvider.findFirst("junit").orElseThrow().run(System.out, System.err, arguments);
        ProcessHandle.current().children().forEach(cluster -> cluster.onExit().join());
    }
}
