package io.garboard.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class ErrorTextTest {

    @Test
    void aMessageOfSeveralLinesBecomesOne() {
        assertThat(ErrorText.of(new IOException("1 error occurred:\r\n\t* permission denied\n\n")))
                .isEqualTo("1 error occurred: * permission denied");
    }

    @Test
    void otherControlCharactersAreEscaped() {
        assertThat(ErrorText.of(new IOException("a\u001b[2Jb")))
                .doesNotContain("\u001b")
                .endsWith("[2Jb");
    }
}
