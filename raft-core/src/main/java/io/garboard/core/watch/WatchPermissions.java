package io.garboard.core.watch;

import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.KeyRange;
import io.garboard.core.service.RequestContext;
import org.jspecify.annotations.Nullable;

/** Decides which users may watch which key ranges. Thread-safe. */
public interface WatchPermissions {

    /** Permits every user to watch every key range. */
    WatchPermissions ALL = new WatchPermissions() {
        @Override
        public Object state() {
            return this;
        }

        @Override
        public @Nullable EtcdError refuses(RequestContext context, KeyRange range) {
            return null;
        }

        @Override
        public String userOf(RequestContext context) {
            return "";
        }

        @Override
        public boolean permits(String user, KeyRange range) {
            return true;
        }
    };

    /** Returns an opaque value that equals the previous result as long as no permission has changed. */
    Object state();

    /** Returns the error that denies the caller a watch on the range, or null if the watch is permitted. */
    @Nullable
    EtcdError refuses(RequestContext context, KeyRange range);

    /** Returns the caller's user name. Later checks use the name, so that a watch outlives the caller's token. */
    String userOf(RequestContext context);

    /** Returns whether the user is still permitted to watch the range. */
    boolean permits(String user, KeyRange range);
}
