package io.garboard.proxy.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.resolver.HostsFileEntriesProvider;
import java.io.StringReader;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class AddressNamesTest {

    @Test
    void everyNameOfAnAddressCounts() throws Exception {
        HostsFileEntriesProvider hosts = HostsFileEntriesProvider.parser()
                .parse(new StringReader(
                        "127.0.0.2 a.first.test A.second.test\n127.0.0.2 a.b.third.test.\n127.0.0.3 a.other.test\n"));
        InetAddress caller = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});

        assertThat(List.of("*.first.test", "*.second.test", "*.third.test", "a.second.test"))
                .allMatch(name -> AddressNames.belongs(caller, List.of(name), hosts));
        assertThat(List.of("*.other.test", "*.irst.test", "*.a.first.test", "*.0.0.2"))
                .noneMatch(name -> AddressNames.belongs(caller, List.of(name), hosts));
    }

    @Test
    void ptrRecordsAreUnderTheReversedAddress() throws Exception {
        assertThat(AddressNames.reverseName(InetAddress.getByAddress(new byte[] {(byte) 192, 0, 2, 1})))
                .isEqualTo("1.2.0.192.in-addr.arpa.");
        byte[] v6 = new byte[16];
        v6[0] = (byte) 0xfd;
        assertThat(AddressNames.reverseName(InetAddress.getByAddress(v6))).isEqualTo("0.".repeat(30) + "d.f.ip6.arpa.");
    }

    @Test
    @Timeout(120)
    void aLookupThatHangsDelaysNoOther() {
        CompletableFuture<Boolean> hung = new CompletableFuture<>();
        try {
            assertThat(AddressNames.anyOf(List.of(hung::join, () -> false, () -> true)))
                    .isTrue();
        } finally {
            hung.complete(false);
        }
        assertThat(AddressNames.anyOf(List.of(() -> false, () -> false))).isFalse();
    }
}
