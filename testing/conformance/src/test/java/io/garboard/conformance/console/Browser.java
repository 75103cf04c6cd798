package io.garboard.conformance.console;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import java.time.Duration;
import org.openqa.selenium.By;
import org.openqa.selenium.NoSuchElementException;
import org.openqa.selenium.StaleElementReferenceException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;

/** A Chromium without a window, which somebody uses. Confined to one thread. */
final class Browser implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final String console;
    private final ChromeDriver driver;

    /** @param console the address that the pages are at */
    Browser(String console) {
        this.console = console;
        ChromeOptions options = new ChromeOptions()
                .addArguments(
                        "--headless",
                        "--disable-gpu",
                        "--disable-quic",
                        "--no-first-run",
                        "--disable-background-networking",
                        "--disable-component-update",
                        "--disable-sync",
                        "--lang=en-US");
        options.setBinary(Binaries.find("chromium").toFile());
        if (System.getProperty("user.name").equals("root")) {
            // It does not start as root otherwise.
            options.addArguments("--no-sandbox");
        }
        driver = new ChromeDriver(
                new ChromeDriverService.Builder()
                        .usingDriverExecutable(Binaries.find("chromedriver").toFile())
                        .build(),
                options);
    }

    static boolean isInstalled() {
        return Binaries.isInstalled("chromium") && Binaries.isInstalled("chromedriver");
    }

    /** Goes to a view by its address, as a link does. */
    void open(String view) {
        driver.get(console + "/#" + view);
    }

    /** Waits for an element that a reader sees and that has this text, among others. */
    String await(String selector, String text) {
        String[] seen = {""};
        Await.until(PATIENCE, () -> "no '" + text + "' in " + selector + ", but:\n" + seen[0], () -> {
            try {
                WebElement element = driver.findElement(By.cssSelector(selector));
                seen[0] = element.isDisplayed() ? element.getText() : "";
            } catch (NoSuchElementException | StaleElementReferenceException e) {
                return false;
            }
            return seen[0].contains(text);
        });
        return seen[0];
    }

    void click(String link) {
        driver.findElement(By.linkText(link)).click();
    }

    void signIn(String name, String password) {
        WebElement form = driver.findElement(By.id("sign-in"));
        fill(form, "name", name);
        fill(form, "password", password);
        form.findElement(By.tagName("button")).click();
    }

    private static void fill(WebElement form, String field, String text) {
        WebElement input = form.findElement(By.name(field));
        input.clear();
        input.sendKeys(text);
    }

    /** All that the page has, seen or not. */
    String source() {
        return String.valueOf(driver.getPageSource());
    }

    @Override
    public void close() {
        driver.quit();
    }
}
