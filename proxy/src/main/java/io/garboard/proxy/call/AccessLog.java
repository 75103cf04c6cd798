package io.garboard.proxy.call;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.google.protobuf.TextFormat;
import io.garboard.core.service.Member;
import io.garboard.core.service.RequestContext;
import io.garboard.core.task.ProcessThreads;
import io.grpc.Status;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Logs the administrative calls in {@link #AUDITED}, failed logins, denials and refusals for a {@link Limit}, with the caller. Thread-safe. */
final class AccessLog {

    private static final Logger LOG = LoggerFactory.getLogger(AccessLog.class);

    private static final Pattern AUDITED = Pattern.compile(
            ".*/(Authenticate|Auth(En|Dis)able|User(Add|Delete|ChangePassword|GrantRole|RevokeRole)"
                    + "|Role(Add|Delete|GrantPermission|RevokePermission)|Member(Add|Remove|Update|Promote)|Snapshot|Rotate[DK]ek)");

    /** Maps the request fields that may be logged to their names in the log. Passwords are never included. */
    private static final Map<String, String> TARGET_FIELDS = Map.of(
            "name", "target",
            "user", "target",
            "role", "role",
            "ID", "member",
            "peerURLs", "peerUrls",
            "perm", "permission",
            "key", "key",
            "range_end", "rangeEnd");

    /** The Authenticate statuses that do not mean rejected credentials, and so are not logged as failed logins. */
    private static final Set<Status.Code> NOT_REJECTED = Set.of(
            Status.Code.OK,
            Status.Code.FAILED_PRECONDITION,
            Status.Code.UNAVAILABLE,
            Status.Code.CANCELLED,
            Status.Code.DEADLINE_EXCEEDED);

    private static final int TEXT_CHARS_MAX = 256;

    static final int FAILURES_PER_WINDOW = 20;
    private static final long WINDOW_SECONDS = 60;

    /** A request to log when its call ends. The user is resolved beforehand, since the request may modify it. */
    record Audited(String user, MessageLite request) {}

    private final Member member;
    private final Failures logins;
    private final Failures denials;
    private final Failures changes;
    private final Map<Limit, Failures> limits = new EnumMap<>(Limit.class);

    AccessLog(Member member) {
        this(member, ProcessThreads.delayed(WINDOW_SECONDS, TimeUnit.SECONDS));
    }

    /** @param afterWindow runs each task after a delay of one rate-limit window */
    AccessLog(Member member, Executor afterWindow) {
        this.member = member;
        // Each kind of failure has its own rate limit, so that a flood of one kind hides no other.
        this.logins = new Failures("login failed", afterWindow);
        this.denials = new Failures("access denied", afterWindow);
        this.changes = new Failures("administration failed, or its outcome is unknown", afterWindow);
        for (Limit limit : Limit.values()) {
            limits.put(limit, new Failures(limit.advice, afterWindow));
        }
    }

    static boolean isAudited(String method) {
        return AUDITED.matcher(method).matches();
    }

    Audited begin(RequestContext context, MessageLite request) {
        return new Audited(userOf(context), request);
    }

    /** Returns whether the text is one of etcd's errors for an unauthenticated or unauthorized caller. */
    static boolean isDenial(@Nullable String text) {
        return text != null
                && (text.endsWith(": permission denied")
                        || text.endsWith(": user name is empty")
                        || text.endsWith(": invalid auth token"));
    }

    void ended(String method, RequestContext context, @Nullable Audited audited, Status status) {
        if (status.getCode() == Status.Code.PERMISSION_DENIED || isDenial(status.getDescription())) {
            denials.log(method, context, audited, status);
        } else if (audited == null) {
            Failures refusals = limits.get(Limit.of(status.getDescription()));
            if (refusals != null) {
                refusals.log(method, context, null, status);
            }
        } else if (WatchResumption.isAuthenticate(method)) {
            if (!NOT_REJECTED.contains(status.getCode())) {
                logins.log(method, context, audited, status);
            }
        } else if (status.isOk()) {
            describe(LOG.atInfo(), method, context, audited).log("administration");
        } else {
            changes.log(method, context, audited, status);
        }
    }

    private String userOf(RequestContext context) {
        String user = member.auth().userOf(context);
        return user.isEmpty() ? context.caller().name() : user;
    }

    private LoggingEventBuilder describe(
            LoggingEventBuilder event, String method, RequestContext context, @Nullable Audited audited) {
        LoggingEventBuilder line = event.addKeyValue("method", method)
                .addKeyValue("user", shortened(audited == null ? userOf(context) : audited.user()))
                .addKeyValue("client", context.caller().address());
        if (audited != null && audited.request() instanceof Message request) {
            for (Map.Entry<FieldDescriptor, Object> field :
                    request.getAllFields().entrySet()) {
                String name = TARGET_FIELDS.get(field.getKey().getName());
                if (name != null) {
                    line = line.addKeyValue(name, shortened(text(field.getValue())));
                }
            }
        }
        return line;
    }

    private static String text(Object value) {
        if (value instanceof Long id) {
            return Long.toHexString(id);
        } else if (value instanceof Message message) {
            return TextFormat.printer().emittingSingleLine(true).printToString(message);
        }
        return value instanceof ByteString bytes ? bytes.toStringUtf8() : value.toString();
    }

    private static String shortened(String text) {
        return text.substring(0, Math.min(text.length(), TEXT_CHARS_MAX));
    }

    /** Logs the first failures of each window, and then how many more there were. */
    private final class Failures {
        private final String message;
        private final Executor afterWindow;
        private long count;

        Failures(String message, Executor afterWindow) {
            this.message = message;
            this.afterWindow = afterWindow;
        }

        void log(String method, RequestContext context, @Nullable Audited audited, Status status) {
            long number = next();
            if (number == 1) {
                afterWindow.execute(this::endWindow);
            }
            if (number <= FAILURES_PER_WINDOW) {
                String error = status.getDescription();
                describe(LOG.atWarn(), method, context, audited)
                        .addKeyValue(
                                "error",
                                shortened(error == null ? status.getCode().name() : error))
                        .log(message);
            }
        }

        private synchronized long next() {
            return ++count;
        }

        private synchronized void endWindow() {
            if (count > FAILURES_PER_WINDOW) {
                LOG.atWarn()
                        .addKeyValue("notLogged", count - FAILURES_PER_WINDOW)
                        .log(message);
            }
            count = 0;
        }
    }
}
