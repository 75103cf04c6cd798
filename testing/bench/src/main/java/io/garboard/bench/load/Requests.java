package io.garboard.bench.load;

/** Supplies the requests of a {@link ClosedLoop}, and validates the responses. Called on the loop's thread. */
public interface Requests {

    /** Returns the next request of the concurrent sender numbered {@code slot}, whose last one has completed. */
    Request next(int slot);

    /**
     * Validates a response as far as is cheap, since measuring incorrect responses would be meaningless.
     *
     * @throws WrongResponseException if the response does not match the request
     */
    void onResponse(int slot, byte[] buffer, int offset, int length);
}
