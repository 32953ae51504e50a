package samsa;

import java.io.IOException;
import java.util.concurrent.Callable;

final class Wait {
  private static final long HANG_MS = 60_000;

  /** A node that cannot be reached counts as "not yet". */
  static void until(String what, Callable<Boolean> holds) {
    long endMs = System.currentTimeMillis() + HANG_MS;
    unchecked(() -> {
      for (IOException last = null; ; Thread.sleep(25)) {
        try {
          if (holds.call()) return null;
        } catch (IOException why) {
          last = why;
        }
        if (System.currentTimeMillis() > endMs) throw new AssertionError("waited in vain until " + what, last);
      }
    });
  }

  /**
   * Samsa can restart within a client's reconnect backoff, which lasts up to 1.2 s. A share consumer then fails its
   * acknowledgements without sending them, with another error than the tests expect.
   */
  static void forReconnects() {
    unchecked(() -> {
      Thread.sleep(1_300);
      return null;
    });
  }

  static <T> T unchecked(Callable<T> work) {
    try {
      return work.call();
    } catch (RuntimeException why) {
      throw why;
    } catch (Exception why) {
      throw new IllegalStateException(why);
    }
  }
}
