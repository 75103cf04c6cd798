package io.garboard.core.member.services;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Caller;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.task.SteppedThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PasswordThreadTest {

    private static final String HOST = "/10.0.0.1:";

    private final SteppedThreads threads = new SteppedThreads();
    private final PasswordThread passwords = new PasswordThread(threads, 1);

    @Test
    void aCallerWithManyChecksDelaysAnotherByOne() {
        List<String> checked = new ArrayList<>();
        Caller stale = new Caller("", HOST + "1", Set.of());
        for (int i = 0; i < 3; i++) {
            passwords.execute(stale, ResponseCallback.ignore(), () -> checked.add("stale"));
        }
        passwords.execute(new Caller("", HOST + "2", Set.of()), ResponseCallback.ignore(), () -> checked.add("right"));

        threads.runAll();

        assertThat(checked).containsExactly("stale", "right", "stale", "stale");
    }

    @Test
    void queuedChecksPerCallerAreBounded() {
        Caller caller = new Caller("", HOST + "1", Set.of());
        List<EtcdError> refused = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            passwords.execute(
                    caller,
                    new ResponseCallback<Void>() {
                        @Override
                        public void succeed(Void response) {}

                        @Override
                        public void fail(EtcdError error) {
                            refused.add(error);
                        }
                    },
                    () -> false);
        }
        assertThat(refused).hasSize(36).containsOnly(EtcdError.TOO_MANY_REQUESTS);
    }

    @Test
    void rightPasswordsAreCheckedSideBySide() {
        assertThat(checksAtOnce(2, "RRRRRR")).containsExactly(1, 1, 2, 2, 2, 2);
        assertThat(checksAtOnce(64, "R".repeat(20))).contains(4).doesNotContain(5);
    }

    @Test
    void wrongPasswordsAreCheckedOneAtATime() {
        assertThat(checksAtOnce(64, "wwwwww")).containsExactly(1, 1, 1, 1, 1, 1);
        assertThat(checksAtOnce(64, "Rwwwww")).containsExactly(1, 1, 2, 1, 1, 1);
        assertThat(checksAtOnce(64, "wRwRwRwR")).containsOnly(1);
    }

    /** Checks right and wrong passwords. A check lets every other thread that is due run before it ends. */
    private List<Integer> checksAtOnce(int cores, String passwords) {
        PasswordThread pool = new PasswordThread(threads, cores);
        List<Integer> atOnce = new ArrayList<>();
        int[] running = {0};
        for (int i = 0; i < passwords.length(); i++) {
            boolean isRight = passwords.charAt(i) == 'R';
            pool.execute(new Caller("", HOST + "1", Set.of()), ResponseCallback.ignore(), () -> {
                atOnce.add(++running[0]);
                threads.runAll();
                running[0]--;
                return isRight;
            });
        }
        threads.runAll();
        return atOnce;
    }
}
