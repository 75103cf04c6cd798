package io.garboard.migration;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.KvService;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.mvcc.Event.EventType;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.AlarmRequest.AlarmAction;
import io.garboard.etcd.rpc.AlarmResponse;
import io.garboard.etcd.rpc.AuthStatusRequest;
import io.garboard.etcd.rpc.AuthStatusResponse;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.Compare.CompareTarget;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.HashKVRequest;
import io.garboard.etcd.rpc.HashKVResponse;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseGrantResponse;
import io.garboard.etcd.rpc.LeaseKeepAliveRequest;
import io.garboard.etcd.rpc.LeaseKeepAliveResponse;
import io.garboard.etcd.rpc.LeaseLeasesResponse;
import io.garboard.etcd.rpc.LeaseRevokeRequest;
import io.garboard.etcd.rpc.LeaseRevokeResponse;
import io.garboard.etcd.rpc.LeaseStatus;
import io.garboard.etcd.rpc.LeaseTimeToLiveRequest;
import io.garboard.etcd.rpc.LeaseTimeToLiveResponse;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.ResponseOp;
import io.garboard.etcd.wire.TxnResponse;
import io.garboard.etcdproxy.takeover.Takeover;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** An in-memory cluster with the requests that a migration makes: single keys, history, leases and alarms. */
final class FakeEtcd {

    /** An error response. */
    static final class Rejected extends RuntimeException {
        private static final long serialVersionUID = 1;

        final EtcdError error;

        Rejected(EtcdError error) {
            super(error.text(), null, false, false);
            this.error = error;
        }
    }

    final Set<AlarmMember> alarms = new LinkedHashSet<>();
    final Set<Long> leases = new TreeSet<>();
    /** The events of each revision, by its number. */
    final List<List<Event>> history = new ArrayList<>(List.of(List.of(), List.of()));

    long compacted;
    boolean isDown;
    boolean remembersHash;

    private final long id;
    private final Map<ByteString, KeyValue> rows = new TreeMap<>(ByteString.unsignedLexicographicalComparator());

    FakeEtcd(long id) {
        this.id = id;
    }

    /** A new cluster, restored from a snapshot of this one. */
    FakeEtcd restoreAs(long newId) {
        FakeEtcd copy = new FakeEtcd(newId);
        copy.history.addAll(history.subList(2, history.size()));
        copy.rows.putAll(rows);
        copy.leases.addAll(leases);
        copy.compacted = compacted;
        return copy;
    }

    long revision() {
        return history.size() - 1L;
    }

    KeyValue row(ByteString key) {
        return rows.getOrDefault(key, KeyValue.getDefaultInstance());
    }

    void put(String key, String value, long lease) {
        handle(PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .setLease(lease)
                .build());
    }

    void expire(long lease) {
        write(rows.values().stream()
                .filter(row -> row.getLease() == lease)
                .map(row -> RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(row.getKey()))
                        .build())
                .toList());
        leases.remove(lease);
    }

    Object handle(Object request) {
        if (isDown) {
            throw new Rejected(EtcdError.UPSTREAM_FAILED);
        } else if (request instanceof RangeRequest range) {
            return range(range);
        } else if (request instanceof PutRequest put) {
            write(List.of(RequestOp.newBuilder().setRequestPut(put).build()));
            return PutResponse.getDefaultInstance();
        } else if (request instanceof DeleteRangeRequest delete) {
            write(List.of(RequestOp.newBuilder().setRequestDeleteRange(delete).build()));
            return DeleteRangeResponse.getDefaultInstance();
        } else if (request instanceof TxnRequest txn) {
            return txn(txn);
        } else if (request instanceof CompactionRequest compaction) {
            compacted = compaction.getRevision();
            return CompactionResponse.getDefaultInstance();
        } else if (request instanceof HashKVRequest hash) {
            return HashKVResponse.newBuilder()
                    .setHeader(ResponseHeader.newBuilder().setRevision(history.size() - 1L))
                    .setCompactRevision(remembersHash && hash.getRevision() == compacted ? -1 : compacted)
                    .setHash(at(hash.getRevision() == 0 ? history.size() - 1L : hash.getRevision())
                            .hashCode())
                    .build();
        } else if (request instanceof AlarmRequest alarm) {
            return alarm(alarm);
        }
        return request instanceof AuthStatusRequest ? AuthStatusResponse.getDefaultInstance() : lease(request);
    }

    private Object lease(Object request) {
        if (request instanceof LeaseGrantRequest grant) {
            leases.add(grant.getID());
            return LeaseGrantResponse.getDefaultInstance();
        } else if (request instanceof LeaseRevokeRequest revoke) {
            expire(revoke.getID());
            return LeaseRevokeResponse.getDefaultInstance();
        } else if (request instanceof LeaseTimeToLiveRequest asked) {
            return LeaseTimeToLiveResponse.newBuilder()
                    .setHeader(header())
                    .setGrantedTTL(leases.contains(asked.getID()) ? 10 : 0)
                    .addAllKeys(rows.values().stream()
                            .filter(row -> row.getLease() == asked.getID())
                            .map(KeyValue::getKey)
                            .toList())
                    .build();
        } else if (request instanceof LeaseKeepAliveRequest renewal) {
            return LeaseKeepAliveResponse.newBuilder()
                    .setTTL(leases.contains(renewal.getID()) ? 10 : 0)
                    .build();
        }
        LeaseLeasesResponse.Builder all = LeaseLeasesResponse.newBuilder().setHeader(header());
        leases.forEach(lease -> all.addLeases(LeaseStatus.newBuilder().setID(lease)));
        return all.build();
    }

    private AlarmResponse alarm(AlarmRequest request) {
        AlarmMember alarm = AlarmMember.newBuilder()
                .setMemberID(request.getMemberID())
                .setAlarm(request.getAlarm())
                .build();
        if (request.getAction() == AlarmAction.ACTIVATE) {
            alarms.add(alarm);
        } else if (request.getAction() == AlarmAction.DEACTIVATE) {
            alarms.remove(alarm);
        }
        return AlarmResponse.newBuilder().addAllAlarms(alarms).build();
    }

    private ResponseHeader header() {
        return ResponseHeader.newBuilder()
                .setClusterId(id)
                .setRevision(revision())
                .build();
    }

    /** All rows as of a revision. */
    Map<ByteString, KeyValue> at(long revision) {
        Map<ByteString, KeyValue> then = new HashMap<>();
        history.subList(0, (int) revision + 1).forEach(events -> events.forEach(event -> apply(event, then)));
        return then;
    }

    private static void apply(Event event, Map<ByteString, KeyValue> to) {
        if (event.getType() == EventType.PUT) {
            to.put(event.getKv().getKey(), event.getKv());
        } else {
            to.remove(event.getKv().getKey());
        }
    }

    private RangeResponse range(RangeRequest request) {
        if (request.getRevision() != 0 && request.getRevision() < compacted) {
            throw new Rejected(EtcdError.COMPACTED);
        }
        RangeResponse.Builder response = RangeResponse.newBuilder().setHeader(header());
        if (!request.getRangeEnd().isEmpty()) {
            response.setCount(at(request.getRevision()).size());
        } else if (rows.containsKey(request.getKey())) {
            response.addKvs(row(request.getKey()).toByteString());
        }
        return response.build();
    }

    TxnResponse txn(TxnRequest txn) {
        TxnResponse.Builder response = TxnResponse.newBuilder()
                .setSucceeded(txn.getCompareList().stream().allMatch(this::holds));
        if (KvService.isReadOnly(txn)) {
            txn.getSuccessList()
                    .forEach(read -> response.addResponses(
                            ResponseOp.newBuilder().setResponseRange(range(read.getRequestRange()))));
        } else if (response.getSucceeded()) {
            write(txn.getSuccessList());
        }
        return response.setHeader(header()).build();
    }

    private boolean holds(Compare compare) {
        KeyValue row = row(compare.getKey());
        long difference = compare.getTarget() == CompareTarget.MOD
                ? row.getModRevision() - compare.getModRevision()
                : row.getVersion() - compare.getVersion();
        return switch (compare.getResult()) {
            case LESS -> difference < 0;
            case GREATER -> difference > 0;
            default -> difference == 0;
        };
    }

    private void write(List<RequestOp> operations) {
        if (Takeover.isFenced(alarms)) {
            throw new Rejected(EtcdError.CORRUPT);
        }
        List<Event> events = new ArrayList<>();
        for (RequestOp operation : operations) {
            KeyValue.Builder row = KeyValue.newBuilder().setModRevision(revision() + 1);
            if (operation.hasRequestPut()) {
                if (!alarms.isEmpty()) {
                    throw new Rejected(EtcdError.NO_SPACE);
                }
                PutRequest put = operation.getRequestPut();
                row.setKey(put.getKey())
                        .setValue(put.getValue())
                        .setLease(put.getLease())
                        .setVersion(row(put.getKey()).getVersion() + 1);
                events.add(Event.newBuilder().setKv(row).build());
            } else if (rows.containsKey(operation.getRequestDeleteRange().getKey())) {
                row.setKey(operation.getRequestDeleteRange().getKey());
                events.add(
                        Event.newBuilder().setType(EventType.DELETE).setKv(row).build());
            }
        }
        if (!events.isEmpty()) {
            history.add(events);
            events.forEach(event -> apply(event, rows));
        }
    }
}
