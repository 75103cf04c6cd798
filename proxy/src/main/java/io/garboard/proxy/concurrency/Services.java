package io.garboard.proxy.concurrency;

import io.garboard.core.service.KvService;
import io.garboard.core.service.LeaseService;
import io.garboard.core.service.WatchService;

record Services(KvService kv, WatchService watch, LeaseService lease, AbandonedKeys abandoned) {}
