package io.garboard.client;

import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes up for older etcd releases, which check permissions only for the outermost level of a transaction
 * (GHSA-rfx7-8w68-q57q), and not for the previous value of a put in it (GHSA-x35m-3gp4-4fh5). They do not
 * check that put's lease either, for which there is no dry run.
 */
public final class TxnPermissions {

    private static final Pattern VERSION_3 = Pattern.compile("3\\.(\\d{1,3})\\.(\\d{1,3}).*");

    private TxnPermissions() {}

    /** Whether this etcd version has the fixes for both advisories. An unknown one may not. */
    public static boolean areChecked(String etcdVersion) {
        Matcher version = VERSION_3.matcher(etcdVersion);
        if (!version.matches()) {
            return false;
        }
        int minor = Integer.parseInt(version.group(1));
        int patch = Integer.parseInt(version.group(2));
        return switch (minor) {
            case 4 -> patch >= 44;
            case 5 -> patch >= 30;
            case 6 -> patch >= 11;
            default -> minor > 6;
        };
    }

    public static String upgradeAdvice(String etcdVersion) {
        return "etcd " + etcdVersion + " does not check all permissions in a transaction. If it has users, upgrade it"
                + " to 3.4.44, 3.5.30, 3.6.11 or later";
    }

    /**
     * Returns flat transactions that execute nothing, but need the permissions that such an etcd skips in
     * {@code txn}. None has more operations than {@code txn}, so etcd's limit admits them if it admits that.
     */
    static List<TxnRequest> dryRuns(TxnRequest txn) {
        List<TxnRequest> dryRuns = new ArrayList<>();
        addSkipped(txn, dryRuns);
        return dryRuns;
    }

    private static void addSkipped(TxnRequest outer, List<TxnRequest> dryRuns) {
        for (List<RequestOp> branch : List.of(outer.getSuccessList(), outer.getFailureList())) {
            List<Compare> reads = new ArrayList<>();
            for (RequestOp operation : branch) {
                if (operation.hasRequestTxn()) {
                    add(operation.getRequestTxn(), dryRuns);
                } else if (operation.getRequestPut().getPrevKv()) {
                    reads.add(Txns.exists(operation.getRequestPut().getKey()));
                }
            }
            if (!reads.isEmpty()) {
                dryRuns.add(TxnRequest.newBuilder().addAllCompare(reads).build());
            }
        }
    }

    private static void add(TxnRequest nested, List<TxnRequest> dryRuns) {
        if (nested.getCompareCount() > 0) {
            dryRuns.add(TxnRequest.newBuilder()
                    .addAllCompare(nested.getCompareList())
                    .build());
        }
        for (List<RequestOp> branch : List.of(nested.getSuccessList(), nested.getFailureList())) {
            List<RequestOp> flat = branch.stream()
                    .filter(operation -> !operation.hasRequestTxn())
                    .toList();
            if (!flat.isEmpty()) {
                // Without comparisons, etcd never takes the failure branch, but checks it.
                dryRuns.add(TxnRequest.newBuilder().addAllFailure(flat).build());
            }
        }
        addSkipped(nested, dryRuns);
    }
}
