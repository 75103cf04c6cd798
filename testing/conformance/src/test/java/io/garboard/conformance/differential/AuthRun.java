package io.garboard.conformance.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.etcd.auth.UserAddOptions;
import io.garboard.etcd.rpc.AuthEnableRequest;
import io.garboard.etcd.rpc.AuthGrpc;
import io.garboard.etcd.rpc.AuthUserAddRequest;
import io.garboard.etcd.rpc.AuthUserChangePasswordRequest;
import io.garboard.etcd.rpc.AuthUserGrantRoleRequest;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Requests of users with random permissions, whose roles and passwords change all the time, one by one on both servers. */
final class AuthRun implements AutoCloseable {

    private static final int RECENT = 8;
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /** What a user got on each of the two. */
    private record Tokens(String etcd, String other) {}

    private record Outcomes(Outcome etcd, Outcome other) {}

    private final long seed;
    private final SplittableRandom random;
    private final World world = new World();
    private final RequestGenerator requests;
    private final AuthGenerator users;
    private final Side etcd;
    private final Side other;
    private final Map<String, Tokens> tokens = new HashMap<>();
    private final Deque<String> recent = new ArrayDeque<>();

    /** What users other than root were answered, since a run in which nobody may do anything shows nothing. */
    private final Map<Status.Code, Integer> answers = new EnumMap<>(Status.Code.class);

    AuthRun(long seed, ServerKind kind) throws IOException {
        this.seed = seed;
        random = new SplittableRandom(seed);
        requests = new RequestGenerator(random, world);
        users = new AuthGenerator(random);
        etcd = new Side(ServerKind.ETCD, "--bcrypt-cost=4");
        other = new Side(kind, "--bcrypt-cost=4");
    }

    void run(int operations) {
        addRoot();
        // Some seeds need more operations before a user has been both served and denied.
        List<Status.Code> needed = List.of(Status.Code.OK, Status.Code.PERMISSION_DENIED);
        for (int i = 0;
                i < operations || (i < 20 * operations && !answers.keySet().containsAll(needed));
                i++) {
            try {
                step();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(
                        "seed " + seed + " diverges at operation " + i
                                + ". Replay: mvn -Pconformance -pl :conformance -am verify"
                                + " -Dtest=AuthDifferentialTest -Dsurefire.failIfNoSpecifiedTests=false -Dseed=" + seed
                                + "\nThe last operations, oldest first:\n"
                                + recent.stream().collect(Collectors.joining("\n")) + "\n" + e.getMessage(),
                        e);
            }
        }
        assertThat(answers).as("answers to users").containsKeys(Status.Code.OK, Status.Code.PERMISSION_DENIED);
        System.out.println("answers to users with rights of their own: " + answers);
    }

    /** Changes passwords by {@code hashedPassword} alone, and compares which logins succeed. */
    void changeHashes(List<String> hashes) {
        addRoot();
        for (String user : List.of("alice", "passwordless")) {
            call(
                    "",
                    Call.of(
                            AuthGrpc.getUserAddMethod(),
                            AuthUserAddRequest.newBuilder()
                                    .setName(user)
                                    .setPassword("one")
                                    .setOptions(UserAddOptions.newBuilder().setNoPassword(user.equals("passwordless")))
                                    .build()));
        }
        call("", Call.of(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance()));
        login(AuthGenerator.ROOT, "one");
        assertThat(tokens).containsKey(AuthGenerator.ROOT);
        for (String hash : hashes) {
            for (String user : List.of("alice", "passwordless", "unknown")) {
                call(
                        AuthGenerator.ROOT,
                        Call.of(
                                AuthGrpc.getUserChangePasswordMethod(),
                                AuthUserChangePasswordRequest.newBuilder()
                                        .setName(user)
                                        .setHashedPassword(hash)
                                        .build()));
                List.of("", "one", "two").forEach(password -> login(user, password));
            }
        }
    }

    private void addRoot() {
        call(
                "",
                Call.of(
                        AuthGrpc.getUserAddMethod(),
                        AuthUserAddRequest.newBuilder()
                                .setName(AuthGenerator.ROOT)
                                .setPassword("one")
                                .setOptions(UserAddOptions.getDefaultInstance())
                                .build()));
        call(
                "",
                Call.of(
                        AuthGrpc.getUserGrantRoleMethod(),
                        AuthUserGrantRoleRequest.newBuilder()
                                .setUser(AuthGenerator.ROOT)
                                .setRole(AuthGenerator.ROOT)
                                .build()));
    }

    private void step() {
        int draw = random.nextInt(100);
        if (draw < 4) {
            login(random.nextInt(3) == 0 ? AuthGenerator.ROOT : users.user());
        } else if (draw < 14) {
            call(random.nextInt(5) > 0 ? AuthGenerator.ROOT : users.user(), users.next());
        } else if (draw < 18) {
            watch(users.user());
        } else {
            call(users.user(), request());
        }
    }

    private Call<?, ?> request() {
        Call<?, ?> call = requests.next();
        return hasEmptySpan(call.request()) ? request() : call;
    }

    /** Whether etcd lets a user ask for keys that end before they begin depends on how it has sorted the permissions. */
    private static boolean hasEmptySpan(Message message) {
        FieldDescriptor key = message.getDescriptorForType().findFieldByName("key");
        FieldDescriptor end = message.getDescriptorForType().findFieldByName("range_end");
        boolean isEmpty = key != null
                && end != null
                && new KeySpace.Span((ByteString) message.getField(key), (ByteString) message.getField(end)).isEmpty();
        return isEmpty
                || message.getAllFields().values().stream()
                        .flatMap(value -> value instanceof List<?> all ? all.stream() : Stream.of(value))
                        .anyMatch(part -> part instanceof Message inner && hasEmptySpan(inner));
    }

    private void login(String user) {
        login(user, users.login(user).getPassword());
    }

    private void login(String user, String password) {
        Call<?, ?> call = Call.of(
                AuthGrpc.getAuthenticateMethod(),
                AuthenticateRequest.newBuilder()
                        .setName(user)
                        .setPassword(password)
                        .build());
        remember(call.toString());
        Outcomes outcomes = new Outcomes(
                call.on(etcd.client().channel()), call.on(other.client().channel()));
        if (outcomes.etcd.response() instanceof AuthenticateResponse first
                && outcomes.other.response() instanceof AuthenticateResponse second) {
            tokens.put(user, new Tokens(first.getToken(), second.getToken()));
        } else {
            compare(call, outcomes);
        }
    }

    private void call(String user, Call<?, ?> call) {
        Outcomes outcomes = both(user, call);
        compare(call, outcomes);
        if (tokens.containsKey(user) && !user.equals(AuthGenerator.ROOT)) {
            answers.merge(outcomes.etcd.code(), 1, Integer::sum);
        }
        if (outcomes.etcd.response() != null) {
            world.learn(call, outcomes.etcd.response());
        }
    }

    private Outcomes both(String user, Call<?, ?> call) {
        remember(user + ": " + call);
        CompletableFuture<Outcome> concurrent =
                CompletableFuture.supplyAsync(() -> call.on(channel(other, user, Tokens::other)));
        return new Outcomes(call.on(channel(etcd, user, Tokens::etcd)), concurrent.join());
    }

    private static void compare(Call<?, ?> call, Outcomes outcomes) {
        String difference = DeliberateDifferences.isOtherAuthorization(call, outcomes.etcd, outcomes.other)
                ? null
                : Equivalence.difference(call, outcomes.etcd, outcomes.other);
        if (difference != null) {
            throw new AssertionError(difference);
        }
    }

    /** Whether it may watch, and if not why. */
    private void watch(String user) {
        RangeRequest range = requests.range();
        while (hasEmptySpan(range)) {
            range = requests.range();
        }
        WatchCreateRequest watch = WatchCreateRequest.newBuilder()
                .setKey(range.getKey())
                .setRangeEnd(range.getRangeEnd())
                .build();
        remember(user + ": watch " + Texts.shortened(watch.toString()));
        String expected = firstAnswer(channel(etcd, user, Tokens::etcd), watch);
        String actual = firstAnswer(channel(other, user, Tokens::other), watch);
        if (!expected.equals(actual)) {
            throw new AssertionError("etcd answers " + expected + "\nthe other    " + actual);
        }
    }

    private static String firstAnswer(Channel channel, WatchCreateRequest watch) {
        CompletableFuture<String> answer = new CompletableFuture<>();
        StreamObserver<WatchRequest> requests = WatchGrpc.newStub(channel).watch(new StreamObserver<>() {
            @Override
            public void onNext(WatchResponse response) {
                answer.complete(
                        response.getWatchId() + " " + response.getCanceled() + " " + response.getCancelReason());
            }

            @Override
            public void onError(Throwable failure) {
                answer.complete(String.valueOf(failure.getMessage()));
            }

            @Override
            public void onCompleted() {
                answer.complete("the end");
            }
        });
        requests.onNext(WatchRequest.newBuilder().setCreateRequest(watch).build());
        String first = answer.join();
        requests.onError(Status.CANCELLED.asException());
        return first;
    }

    private Channel channel(Side side, String user, Function<Tokens, String> which) {
        Tokens own = tokens.get(user);
        if (own == null) {
            return side.client().channel();
        }
        Metadata headers = new Metadata();
        headers.put(TOKEN, which.apply(own));
        return ClientInterceptors.intercept(
                side.client().channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private void remember(String operation) {
        recent.addLast(operation);
        if (recent.size() > RECENT) {
            recent.removeFirst();
        }
    }

    @Override
    public void close() {
        etcd.close();
        other.close();
    }
}
