package io.garboard.core.encryption.rules;

import com.google.protobuf.ByteString;
import io.garboard.core.command.Command;
import io.garboard.core.command.EncryptionState;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.Compare.CompareTarget;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import java.util.List;

/**
 * Decides which values may be put. Under an encrypted prefix, a value must start like a ciphertext of the active data
 * key, or like Kubernetes' own ciphertext if that is exempt. Under a formerly encrypted prefix, it must not start like
 * a ciphertext of the keyring. Writes are checked when they are applied, so no value encrypted under an old state is
 * stored after a state change. Immutable.
 */
public final class ValueRules {

    private final KeyPrefixes secret;
    private final KeyPrefixes former;
    private final List<byte[]> required;
    private final List<byte[]> forbidden;
    private final boolean reencrypting;

    public ValueRules(EncryptionState state) {
        secret = KeyPrefixes.of(state.getSecretPrefixesList());
        former = KeyPrefixes.of(state.getFormerPrefixesList());
        required = arrays(state.getRequiredValueStartsList());
        forbidden = arrays(state.getForbiddenValueStartsList());
        reencrypting = state.hasReencryption() && !state.getReencryption().getComplete();
    }

    private static List<byte[]> arrays(List<ByteString> strings) {
        return strings.stream().map(ByteString::toByteArray).toList();
    }

    /**
     * Whether the command's puts and comparisons are allowed. During re-encryption, {@code ignore_value} puts under a
     * current or former prefix are refused: they would copy an old value to a revision that is not scanned.
     */
    public boolean allow(Command command) {
        if (secret.isEmpty() && former.isEmpty()) {
            return true;
        }
        return switch (command.getBodyCase()) {
            case PUT -> allow(command.getPut());
            case TXN -> allow(command.getTxn());
            default -> true;
        };
    }

    /** Whether all puts are allowed, and no comparison reads a value that may be stored as ciphertext. */
    public boolean allow(TxnRequest txn) {
        for (int i = 0; i < txn.getCompareCount(); i++) {
            Compare compare = txn.getCompare(i);
            if (compare.getTarget() == CompareTarget.VALUE
                    && (secret.intersect(compare.getKey(), compare.getRangeEnd())
                            || former.intersect(compare.getKey(), compare.getRangeEnd()))) {
                return false;
            }
        }
        return allow(txn.getSuccessList()) && allow(txn.getFailureList());
    }

    private boolean allow(List<RequestOp> operations) {
        for (int i = 0; i < operations.size(); i++) {
            RequestOp operation = operations.get(i);
            boolean allowed = switch (operation.getRequestCase()) {
                case REQUEST_PUT -> allow(operation.getRequestPut());
                case REQUEST_TXN -> allow(operation.getRequestTxn());
                default -> true;
            };
            if (!allowed) {
                return false;
            }
        }
        return true;
    }

    public boolean allow(PutRequest put) {
        boolean isSecret = secret.match(put.getKey());
        if (!isSecret && !former.match(put.getKey())) {
            return true;
        }
        if (put.getIgnoreValue()) {
            return !reencrypting;
        }
        return isSecret ? beginsWithOneOf(put.getValue(), required) : !beginsWithOneOf(put.getValue(), forbidden);
    }

    private static boolean beginsWithOneOf(ByteString value, List<byte[]> starts) {
        for (byte[] start : starts) {
            if (KeyPrefixes.begins(value, start)) {
                return true;
            }
        }
        return false;
    }
}
