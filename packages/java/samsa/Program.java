package samsa;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.*;
import java.nio.file.*;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.*;
import java.util.regex.*;
import java.util.zip.*;

/** The command {@code samsa}: the one that the variable SAMSA names, or the one in this jar, which Node runs. */
final class Program {
    private static final int NODE_MIN = 26;
    private static final String ENTRY = "dist/runtime/cli/samsa.cjs";

    private static final String CONFIG = "--config=";
    /** A configuration with a secret value. The group is all before the value. */
    private static final Pattern SECRET =
        Pattern.compile("((?:--config=)?[\\w.-]*(?:password|secret|jaas\\.config|\\.key)[\\w.-]*=).*", Pattern.DOTALL);

    private static List<String> packaged;

    private Program() {}

    static Process start(List<String> arguments) {
        String other = variable("SAMSA");
        List<String> command = new ArrayList<>(other == null ? packaged() : List.of(other));
        ProcessBuilder builder = new ProcessBuilder(command);
        for (String argument : arguments) {
            // Other users of the machine can read the arguments of a process, but not its environment.
            boolean isSecret = argument.startsWith(CONFIG) && SECRET.matcher(argument).matches();
            String name = "SAMSA_SECRET_" + command.size();
            if (isSecret) builder.environment().put(name, argument.substring(CONFIG.length()));
            builder.command().add(isSecret ? "--config-variable=" + name : argument);
        }
        // The program then keeps its compiled code beside its files, where no other user can change it.
        if (other == null) builder.environment().remove("SAMSA_CACHE_DIR");
        try {
            return builder.start();
        } catch (IOException cause) {
            if (other == null) throw new UncheckedIOException(cause);
            throw new IllegalStateException(
                "the variable SAMSA names " + other + ", which is no command; correct it, or remove it", cause);
        }
    }

    /** Returns the options for a message. */
    static List<String> withoutSecrets(List<String> options) {
        List<String> shown = new ArrayList<>(options);
        shown.replaceAll(option -> SECRET.matcher(option).matches() ? SECRET.matcher(option).replaceFirst("$1[hidden]") : option);
        return shown;
    }

    /** Returns null if the variable is missing or empty. */
    static String variable(String name) {
        String value = System.getenv(name);
        return value == null || value.isEmpty() ? null : value;
    }

    /** Reads the stream to its end, and closes it. */
    static String textOf(InputStream stream) throws IOException {
        try (stream) {
            return new String(stream.readAllBytes(), UTF_8);
        }
    }

    private static synchronized List<String> packaged() {
        if (packaged != null) return packaged;
        checkNode();
        Path cache = cache();
        try {
            packaged = List.of("node", unpack(ownDirectoryIn(cache)).resolve(ENTRY).toString());
            return packaged;
        } catch (IOException cause) {
            throw new IllegalStateException("Samsa cannot unpack itself in " + cache + " (" + cause
                + "); set the variable SAMSA_CACHE_DIR to a directory of your own", cause);
        }
    }

    private static void checkNode() {
        String seen;
        try {
            Process node = new ProcessBuilder("node", "--version").redirectErrorStream(true).start();
            node.getOutputStream().close();
            String output = textOf(node.getInputStream());
            Matcher version = Pattern.compile("(?m)^v(\\d+)\\S*").matcher(output);
            if (!version.find()) seen = "the one on the PATH does not run (" + output.trim() + ")";
            else if (Integer.parseInt(version.group(1)) < NODE_MIN) seen = "the one on the PATH is " + version.group();
            else return;
        } catch (IOException cause) {
            seen = "there is none on the PATH";
        }
        throw new IllegalStateException("Samsa needs Node " + NODE_MIN + " or later, but " + seen
            + "; install it, and start your IDE or build tool with it on the PATH, which is now " + variable("PATH"));
    }

    private static Path cache() {
        for (String name : List.of("SAMSA_CACHE_DIR", "XDG_CACHE_HOME")) {
            if (variable(name) != null) return Path.of(variable(name)).toAbsolutePath();
        }
        // For a user without a name, the property may be "?".
        for (String home : Arrays.asList(System.getProperty("user.home"), variable("HOME"))) {
            if (home != null && new File(home).isAbsolute()) return Path.of(home, ".cache");
        }
        return Path.of(System.getProperty("java.io.tmpdir")).toAbsolutePath();
    }

    /** Users may share a cache, and none of them may run files that another one can change. */
    private static Path ownDirectoryIn(Path cache) throws IOException {
        if (!Files.isDirectory(cache)) Files.createDirectories(cache);
        if (!cache.getFileSystem().supportedFileAttributeViews().contains("posix")) return cache.resolve("samsa-jar");
        // In a container, the user often has no name, but the owner of a new file always has a number.
        Path probe = Files.createTempFile(cache, ".samsa", null);
        String user = Files.getOwner(probe).getName();
        Files.delete(probe);
        Path own = cache.resolve("samsa-jar-" + user);
        Files.createDirectories(own, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        if (Files.getOwner(own, LinkOption.NOFOLLOW_LINKS).getName().equals(user)) return own;
        throw new IOException(own + " belongs to another user");
    }

    /**
     * Each file appears whole or not at all, so JVMs can unpack at the same time without a lock, and a start
     * completes what an earlier one has left. program.txt has a digest of the program, and then its paths.
     */
    private static Path unpack(Path own) throws IOException {
        List<String> lines = List.of(textOf(resource("program.txt")).split("\n"));
        Path home = own.resolve(lines.get(0));
        if (lines.stream().skip(1).allMatch(path -> home.resolve(path).toFile().exists())) return home;
        try (ZipInputStream zip = new ZipInputStream(new BufferedInputStream(resource("program.zip")))) {
            for (ZipEntry entry; (entry = zip.getNextEntry()) != null; ) {
                Path file = home.resolve(entry.getName());
                if (!file.toFile().exists()) write(zip, file);
            }
        }
        return home;
    }

    private static void write(InputStream content, Path file) throws IOException {
        Path partial = Files.createDirectories(file.getParent()).resolve(UUID.randomUUID() + ".partial");
        try {
            Files.copy(content, partial);
            try {
                Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException cause) {
                // Windows does not replace a file that another JVM has written and opened meanwhile.
                if (!Files.exists(file)) throw cause;
            }
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    private static InputStream resource(String name) throws IOException {
        InputStream stream = Program.class.getResourceAsStream(name);
        if (stream == null) throw new FileNotFoundException("the jar has no " + name);
        return stream;
    }
}
