package io.garboard.etcd.txn;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.garboard.etcd.rpc.TxnRequest;

/**
 * The limit on transactions within transactions, which replaces protobuf's default of 50. It cannot rise without a new
 * command format: a member halts at a command with more than 200 nested messages, and a command wraps its request.
 */
public final class TxnNesting {

    public static final int LEVELS_MAX = 96;

    /** Each level is two messages: the transaction, and the operation that holds the next. */
    public static final int MESSAGES_MAX = 2 * LEVELS_MAX;

    public static final String TOO_DEEP =
            "garboard: the request is nested too deeply: transactions may have " + LEVELS_MAX + " levels";

    /** A proxy wraps a client's transaction in a few of its own, and each level of a response has a header. */
    private static final int RESPONSE_MESSAGES_MAX = MESSAGES_MAX + 16;

    private static final int PROTOBUF_MESSAGES_MAX = 100;

    private TxnNesting() {}

    /** Thrown for a request beyond the limit. */
    public static final class TooDeepException extends InvalidProtocolBufferException {
        private static final long serialVersionUID = 1;

        public TooDeepException() {
            super(TOO_DEEP);
        }
    }

    /** Other requests keep protobuf's limit: parts of them are stored with their unknown fields, and parsed again. */
    public static <M> M parseRequest(Parser<M> parser, CodedInputStream input) throws InvalidProtocolBufferException {
        if (!parser.equals(TxnRequest.parser())) {
            return parse(parser, input, PROTOBUF_MESSAGES_MAX);
        }
        try {
            return parse(parser, input, MESSAGES_MAX);
        } catch (InvalidProtocolBufferException e) {
            // Protobuf tells this failure from others only by its text.
            throw String.valueOf(e.getMessage()).contains("levels of nesting") ? new TooDeepException() : e;
        }
    }

    public static <M> M parseResponse(Parser<M> parser, CodedInputStream input) throws InvalidProtocolBufferException {
        return parse(parser, input, RESPONSE_MESSAGES_MAX);
    }

    private static <M> M parse(Parser<M> parser, CodedInputStream input, int messagesMax)
            throws InvalidProtocolBufferException {
        input.setRecursionLimit(messagesMax);
        M message = parser.parseFrom(input);
        input.checkLastTagWas(0);
        return message;
    }
}
