package io.garboard.core.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.mvcc.KeyRange;
import io.garboard.etcd.auth.Permission;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class PermittedKeysTest {

    private static final ByteString ALL_FROM_KEY = ByteString.copyFrom(new byte[1]);

    /** A range is covered if its first key is, and every key at which a permission ends within it. */
    @Test
    void coversWhatThePermissionsCoverTogether() {
        for (long seed = 1; seed <= 2_000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            List<Permission> permissions = new ArrayList<>();
            for (int i = random.nextInt(6); i > 0; i--) {
                permissions.add(Permission.newBuilder()
                        .setKey(key(random))
                        .setRangeEnd(end(random))
                        .build());
            }
            PermittedKeys permitted = new PermittedKeys(permissions);
            for (int i = 0; i < 40; i++) {
                KeyRange range = KeyRange.of(key(random), end(random));
                assertThat(permitted.cover(range))
                        .as("seed %d: %s in %s", seed, range, permissions)
                        .isEqualTo(isCovered(range, permissions));
            }
            TreeSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
            for (int i = random.nextInt(5); i > 0; i--) {
                keys.add(key(random).toByteArray());
            }
            assertThat(permitted.cover(keys::ceiling))
                    .as("seed %d", seed)
                    .isEqualTo(keys.stream().allMatch(key -> permitted.cover(KeyRange.single(key))));
        }
    }

    private static boolean isCovered(KeyRange range, List<Permission> permissions) {
        List<byte[]> edges = new ArrayList<>(List.of(range.from()));
        for (Permission permission : permissions) {
            byte[] to =
                    KeyRange.of(permission.getKey(), permission.getRangeEnd()).to();
            if (to != null
                    && Arrays.compareUnsigned(to, range.from()) > 0
                    && KeyRange.compareEnds(to, range.to()) < 0) {
                edges.add(to);
            }
        }
        boolean endless = range.to() != null
                || permissions.stream()
                        .anyMatch(permission -> permission.getRangeEnd().equals(ALL_FROM_KEY));
        return endless
                && edges.stream()
                        .allMatch(edge -> permissions.stream()
                                .map(permission -> KeyRange.of(permission.getKey(), permission.getRangeEnd()))
                                .anyMatch(permission -> permission.contains(edge)));
    }

    private static ByteString key(SplittableRandom random) {
        return ByteString.copyFromUtf8(
                "abcd".substring(random.nextInt(4)).substring(0, 1) + (random.nextBoolean() ? "" : "b"));
    }

    private static ByteString end(SplittableRandom random) {
        return switch (random.nextInt(5)) {
            case 0 -> ByteString.EMPTY;
            case 1 -> ALL_FROM_KEY;
            default -> key(random);
        };
    }
}
