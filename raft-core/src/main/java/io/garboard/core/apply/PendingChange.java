package io.garboard.core.apply;

import com.google.protobuf.CodedOutputStream;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.MembershipChange;
import io.garboard.core.error.EtcdError;
import io.garboard.core.node.Proposal;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A membership change that this member has proposed, with the callback that receives the resulting member list. */
public final class PendingChange implements Proposal {

    private final RequestContext context;
    private final MembershipChange change;
    private final ResponseCallback<List<ClusterMember>> callback;
    private @Nullable EtcdError refusal;
    private List<ClusterMember> members = List.of();

    public PendingChange(
            RequestContext context, MembershipChange change, ResponseCallback<List<ClusterMember>> callback) {
        this.context = context;
        this.change = change;
        this.callback = callback;
    }

    @Override
    public boolean begin() {
        return context.tryPropose();
    }

    @Override
    public int encodedSize() {
        return change.getSerializedSize();
    }

    @Override
    public void encode(CodedOutputStream output) throws IOException {
        change.writeTo(output);
    }

    /** Stores the change's error, if any, and the resulting members. Call on the apply loop. */
    void applied(@Nullable EtcdError outcome, List<ClusterMember> membersNow) {
        refusal = outcome;
        members = membersNow;
    }

    /** Passes the outcome to the callback. Called once, after {@link #applied}, when readers can see the change. */
    void complete() {
        if (refusal == null) {
            callback.succeed(members);
        } else {
            callback.fail(refusal);
        }
    }

    @Override
    public void fail(EtcdError error) {
        callback.fail(error);
    }
}
