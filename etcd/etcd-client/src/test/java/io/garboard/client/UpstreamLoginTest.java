package io.garboard.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.garboard.client.UpstreamConfig.User;
import io.garboard.client.UpstreamConnection.Opening;
import io.garboard.core.error.EtcdError;
import io.garboard.core.row.BoundedPage;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.RangeRequest;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The user of a proxy, in front of an etcd that takes the newest token alone. */
@Timeout(60)
class UpstreamLoginTest {

    private static final User ROOT = new User("root", "secret");
    private static final long SHORT_WAIT_MILLIS = 10;

    private final List<String> ends = new CopyOnWriteArrayList<>();
    /** Logins that wait for their answers. */
    private final Queue<Runnable> logins = new ArrayDeque<>();

    private UpstreamLogin login = new UpstreamLogin(ROOT, UpstreamLogin.TIMEOUT_MILLIS, this::etcd);
    private final List<UpstreamCall.Listener> listeners = new ArrayList<>();
    private final RangeRows rows = new RangeRows(new BoundedPage(1));
    private int tokens;
    private boolean isSilent;
    private String password = "secret";

    /** Answers as an etcd with authentication on. */
    private void etcd(Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened) {
        assertThat(opening.own()).isFalse();
        listeners.add(listener);
        if (isSilent) {
            return;
        }
        if (opening.request() instanceof AuthenticateRequest request) {
            logins.add(() -> {
                if (request.getPassword().equals(password)) {
                    answer(
                            listener,
                            AuthenticateResponse.newBuilder()
                                    .setToken("token-" + ++tokens)
                                    .build());
                } else {
                    refuse(listener, EtcdError.AUTH_FAILED);
                }
            });
        } else if (opening.token() == null) {
            refuse(listener, EtcdError.USER_EMPTY);
        } else if (!opening.token().equals("token-" + tokens)) {
            refuse(listener, EtcdError.INVALID_AUTH_TOKEN);
        } else {
            answer(listener, opening.request());
        }
    }

    private static void answer(UpstreamCall.Listener listener, MessageLite message) {
        listener.message(message.toByteArray());
        listener.ended(Status.OK, false);
    }

    private static void refuse(UpstreamCall.Listener listener, EtcdError error) {
        listener.ended(Status.fromCodeValue(error.code().number()).withDescription(error.text()), false);
    }

    private void call(boolean last) {
        call(last, ends::add);
    }

    private void call(boolean last, Consumer<String> ended) {
        Opening opening = new Opening(
                UpstreamMonitor.STATUS.descriptor(),
                null,
                true,
                Long.MAX_VALUE,
                RangeRequest.getDefaultInstance(),
                last);
        login.call(
                opening,
                new UpstreamCall.Listener() {
                    @Override
                    public void message(byte[] message) {}

                    @Override
                    public RangeRows rows() {
                        return rows;
                    }

                    @Override
                    public int messageBytesMax() {
                        return 7;
                    }

                    @Override
                    public void ended(Status status, boolean unseen) {
                        ended.accept(status.isOk() ? "" : String.valueOf(status.getDescription()));
                    }
                },
                _ -> {});
    }

    @Test
    void callsThatAreRefusedAreMadeAgainWithOneNewToken() {
        call(true);
        call(true);
        call(true);
        assertThat(ends).isEmpty();
        assertThat(logins).hasSize(1);
        logins.remove().run();
        assertThat(ends).containsExactly("", "", "");
        // It was restarted, and knows no token any more.
        tokens = 10;
        call(true);
        logins.remove().run();
        assertThat(ends).containsExactly("", "", "", "");
        call(true);
        assertThat(ends).hasSize(5);
        assertThat(logins).isEmpty();
    }

    /** A watch that is refused is told so in an answer, which nobody can tell from others here. */
    @Test
    void aStreamBeginsWithANewToken() {
        call(false);
        logins.remove().run();
        tokens = 10;
        call(false);
        logins.remove().run();
        assertThat(ends).containsExactly("", "");
    }

    @Test
    void failedLoginFailsWaitingCallsWithItsError() {
        password = "another one";
        call(true);
        call(false);
        logins.remove().run();
        assertThat(ends).containsExactly(EtcdError.AUTH_FAILED.text(), EtcdError.AUTH_FAILED.text());
        password = "secret";
        call(true);
        logins.remove().run();
        assertThat(ends).hasSize(3).last().isEqualTo("");
    }

    /** Its callers must not take a member that is slow to log in for a silent one. */
    @Test
    void aCallFailsBeforeASlowLoginWhoseTokenServesTheNext() throws InterruptedException {
        login = new UpstreamLogin(ROOT, SHORT_WAIT_MILLIS, this::etcd);
        call(true);
        awaitAnEnd();
        logins.remove().run();
        call(true);

        assertThat(logins).isEmpty();
        assertThat(ends).hasSize(2).endsWith("").first().asString().startsWith("no response to the authentication");
    }

    /** A migration pipelines transactions that depend on each other. */
    @Test
    void callsAreRepeatedInTheirOrder() {
        List.of("a", "b", "c").forEach(name -> call(true, _ -> ends.add(name)));
        logins.remove().run();

        assertThat(ends).containsExactly("a", "b", "c");
    }

    /** Its caller may have given up, and undone it. */
    @Test
    void aCallThatIsRefusedLateIsNotRepeated() throws InterruptedException {
        login = new UpstreamLogin(ROOT, SHORT_WAIT_MILLIS, this::etcd);
        isSilent = true;
        call(true);
        isSilent = false;
        Thread.sleep(SHORT_WAIT_MILLIS + 1);
        refuse(listeners.getFirst(), EtcdError.USER_EMPTY);
        logins.remove().run();
        awaitAnEnd();

        assertThat(ends).singleElement().asString().startsWith("no response to the authentication");
    }

    private void awaitAnEnd() throws InterruptedException {
        while (ends.isEmpty()) {
            Thread.sleep(10);
        }
    }

    @Test
    void aCallKeepsItsMemoryBounds() {
        call(true);

        assertThat(listeners.get(0).rows()).isSameAs(rows);
        assertThat(listeners.get(0).messageBytesMax()).isEqualTo(7);
    }
}
