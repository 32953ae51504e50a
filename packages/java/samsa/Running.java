package samsa;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.util.*;
import java.util.concurrent.*;

/**
 * A started cluster. Its process stops when its input ends, and the system closes that pipe however the JVM
 * ends. No shutdown hook stops it, because other hooks, such as Spring's, still need the brokers.
 */
final class Running {
    /** Each default, and the options that replace it. */
    private static final String[][] DEFAULTS = {
        {"--brokers=1", Options.BROKERS},
        {"--port=0", Options.PORT},
        {"--control=0", "--control"},
        {"--log-format=text", "--log-format"},
        {"--no-console", "--console|--no-console"},
        {"--ephemeral", "-d.*|--data|--ephemeral"},
    };
    /** Testcontainers sets it to 1, and tests that count partitions rely on that. */
    private static final String AS_CONTAINER = "--default-config=offsets.topic.num.partitions=1";
    private static final int STOP_SECONDS = 60;
    /** The garbage collector would close the input of a process that nothing refers to. */
    private static final Set<Process> processes = ConcurrentHashMap.newKeySet();

    final String brokers, control, registry, accessFile;
    /** PLAINTEXT if all listeners are known to have that security protocol, or else null. */
    final String protocol;
    /** Null for the cluster of {@code samsa run}. */
    private final Process process;
    private final Thread log;

    private Running(Process process, Thread log, Map<String, ?> values, String... names) {
        this.process = process;
        this.log = log;
        brokers = (String) values.get(names[0]);
        control = (String) values.get(names[1]);
        registry = (String) values.get(names[2]);
        accessFile = (String) values.get(names[3]);
        protocol = (String) values.get("security.protocol");
    }

    static Running start(List<String> options) {
        if (options.isEmpty() && Program.variable("SAMSA_CONTROL") != null) {
            return new Running(
                null, null, System.getenv(), "KAFKA_BROKERS", "SAMSA_CONTROL", "SCHEMA_REGISTRY_URL", "SAMSA_ACCESS");
        }
        List<String> arguments = new ArrayList<>(List.of("start", "--json", "--stop-at-eof", AS_CONTAINER));
        Options given = new Options(options);
        for (String[] each : DEFAULTS) if (!given.has(each[1])) arguments.add(each[0]);
        arguments.addAll(options);
        Process process = Program.start(arguments);
        processes.add(process);
        CompletableFuture<Map<String, Object>> ready = new CompletableFuture<>();
        inBackground("samsa-output", () -> readEvents(process, ready));
        Thread log = inBackground("samsa-log", () -> copyLog(process));
        try {
            // Samsa limits the time of its start.
            return new Running(process, log, ready.get(), "bootstrap.servers", "control", "schema.registry.url", "access");
        } catch (InterruptedException | ExecutionException cause) {
            if (cause instanceof InterruptedException) Thread.currentThread().interrupt();
            end(process, log);
            String reason = cause.getCause() == null ? "the thread was interrupted" : cause.getCause().getMessage();
            throw new IllegalStateException("Samsa has not started with the options " + Program.withoutSecrets(options) + ": " + reason);
        }
    }

    boolean isAlive() {
        return process == null || process.isAlive();
    }

    /** Fails if the cluster does, as it does with {@code --unmet-faults error}. */
    void stop() {
        if (process == null || !process.isAlive()) return;
        if (end(process, log) && process.exitValue() != 0) {
            throw new IllegalStateException(
                "Samsa has ended with the exit code " + process.exitValue() + "; its standard error tells why");
        }
    }

    /** Returns whether the process has ended by itself. */
    private static boolean end(Process process, Thread log) {
        try {
            process.getOutputStream().close();
            boolean hasEnded = process.waitFor(STOP_SECONDS, TimeUnit.SECONDS);
            if (!hasEnded) process.destroyForcibly().waitFor();
            log.join(TimeUnit.SECONDS.toMillis(STOP_SECONDS));
            return hasEnded;
        } catch (IOException cause) {
            process.destroy();
        } catch (InterruptedException cause) {
            // The input is closed, so the cluster stops without this thread.
            Thread.currentThread().interrupt();
        }
        return false;
    }

    private static Thread inBackground(String name, Runnable work) {
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    /** Maven shows what goes through System.err, but hides what a process writes to the JVM's standard error. */
    private static void copyLog(Process process) {
        try (BufferedReader log = new BufferedReader(new InputStreamReader(process.getErrorStream(), UTF_8))) {
            for (String line; (line = log.readLine()) != null; ) System.err.println("samsa: " + line);
        } catch (IOException cause) {
            // The process was destroyed, which closes its streams.
        }
    }

    /** Reads until the process ends, so that it never waits for a full pipe. */
    private static void readEvents(Process process, CompletableFuture<Map<String, Object>> ready) {
        String reason = "its standard error tells why";
        try (BufferedReader output = process.inputReader(UTF_8)) {
            for (String line; (line = output.readLine()) != null; ) {
                // A version manager or a preloaded module may print lines, too.
                if (!line.startsWith("{\"event\"")) continue;
                Map<String, Object> event = Json.object(Json.parse(line));
                if ("ready".equals(event.get("event"))) ready.complete(event);
                if ("error".equals(event.get("event"))) reason = String.valueOf(event.get("message"));
            }
            processes.remove(process);
        } catch (IOException | IllegalStateException cause) {
            reason = cause.toString();
        } finally {
            ready.completeExceptionally(new IllegalStateException(reason));
        }
    }
}
