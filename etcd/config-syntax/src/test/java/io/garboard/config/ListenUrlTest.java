package io.garboard.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.garboard.config.ListenUrl.Scheme;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ListenUrlTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "http://127.0.0.1:2379",
                "https://0.0.0.0:2379",
                "http://[::1]:2379",
                "http://localhost:0",
                "unix:///run/etcd.sock",
                "unixs://etcd:1",
            })
    void urlRoundTripsThroughParseAndToString(String url) {
        assertThat(ListenUrl.parse(url)).hasToString(url);
    }

    @Test
    void parseExtractsSchemeHostPortAndPath() {
        assertThat(ListenUrl.parse("https://[::]:2379")).isEqualTo(new ListenUrl(Scheme.HTTPS, "::", 2379, ""));
        assertThat(ListenUrl.parse("unixs:///a/b")).isEqualTo(new ListenUrl(Scheme.UNIXS, "", 0, "/a/b"));
        assertThat(Scheme.UNIXS.isTls()).isTrue();
        assertThat(Scheme.HTTP.isTls()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "127.0.0.1:2379",
                "ftp://127.0.0.1:2379",
                "http://127.0.0.1",
                "http://127.0.0.1:2379/path",
                "http://:2379:3",
                "unix://",
                "http:// :1",
            })
    void otherTextsAreRefused(String url) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ListenUrl.parse(url))
                .withMessageContaining(url);
    }

    @ParameterizedTest
    @CsvSource({
        "http://127.0.0.1:2379,http://127.0.0.1:2379,true",
        "https://[::1]:2379,https://[::1]:2379,true",
        "http://localhost:0,http://localhost:0,true",
        "http://example.com:80,http://example.com:80,false",
        "http://:80,http://:80,false",
        "http://300.1.1.1:80,http://300.1.1.1:80,false",
        "unix:///run/a.sock,unix:///run/a.sock,true",
        "unix:/run/a.sock,unix:///run/a.sock,true",
        "unixs://localhost:m0,unixs://localhost:m0,true",
    })
    void isReadAsEtcdDoes(String text, String printed, boolean bindable) {
        ListenUrl url = ListenUrl.parse(text);
        assertThat(url).hasToString(printed);
        assertThat(url.isBindable()).isEqualTo(bindable);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "127.0.0.1:2379|URL scheme must be http, https, unix, or unixs: 127.0.0.1:2379",
                "ftp://a:1|URL scheme must be http, https, unix, or unixs: ftp://a:1",
                "http://a|URL address does not have the form \"host:port\": http://a",
                "http://a:|URL address does not have the form \"host:port\": http://a:",
                "http://a:70000|URL address does not have the form \"host:port\": http://a:70000",
                "http://::1:2379|URL address does not have the form \"host:port\": http://::1:2379",
                "http://a:1/x|URL must not contain a path: http://a:1/x",
                "http://a:1/|URL must not contain a path: http://a:1/",
            })
    void isRefusedInEtcdsWords(String text, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ListenUrl.parse(text))
                .withMessage(message);
    }
}
