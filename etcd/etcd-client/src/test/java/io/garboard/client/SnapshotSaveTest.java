package io.garboard.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.SnapshotResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class SnapshotSaveTest {

    @Test
    void aSaveDoesNotPublishTheUnfinishedFileOfAnother(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("snapshot.db"), "old");
        try (FakeEtcd etcd = new FakeEtcd(10)) {
            FutureTask<Path> first = save(etcd, file);
            FakeEtcd.Call firstCall = etcd.calls.take();
            FutureTask<Path> second = save(etcd, file);
            FakeEtcd.Call secondCall = etcd.calls.take();

            firstCall.answer(chunk("first"));
            Throwable failure = catchThrowable(first::get);
            assertThat(file).hasContent("old");
            assertThat(failure).hasMessageContaining("another process");

            secondCall.answer(chunk("second"));
            assertThat(second.get()).hasContent("second");
        }
    }

    private static FutureTask<Path> save(FakeEtcd etcd, Path file) {
        FutureTask<Path> saved = new FutureTask<>(() -> {
            try (MemberClient client =
                    new MemberClient(new UpstreamConfig(List.of(etcd.url), FakeEtcd.NO_TLS, null), Duration.ZERO)) {
                SnapshotSave.run(client, file, leftBytes -> {});
                return file;
            }
        });
        new Thread(saved).start();
        return saved;
    }

    private static SnapshotResponse chunk(String content) {
        return SnapshotResponse.newBuilder()
                .setBlob(ByteString.copyFromUtf8(content))
                .build();
    }
}
