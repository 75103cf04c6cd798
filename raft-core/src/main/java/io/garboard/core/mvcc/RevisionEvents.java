package io.garboard.core.mvcc;

import java.util.List;

/**
 * All events of one main revision, in sub-revision order. Watchers receive them together.
 *
 * @param events empty if there were too many to keep in memory; watchers then read them from history
 */
public record RevisionEvents(long revision, List<Event> events) {}
