package io.garboard.server.wiring;

import io.garboard.console.ConsoleService;
import io.garboard.console.wire.ConsoleGrpc;
import io.garboard.core.service.KvService;
import io.garboard.proxy.api.ApiExtension;
import io.garboard.proxy.call.Methods;

/** {@code garboard.console.v1.Console}: for the pages of the console, and for the command line. */
record ConsoleMethods(ConsoleService console) implements ApiExtension {
    @Override
    public KvService decorate(KvService kv) {
        return console.metered(kv);
    }

    /** Learners answer, too. */
    @Override
    public void bind(Methods methods) {
        methods.unary(ConsoleGrpc.getSpaceMethod(), request -> true, console::space)
                .unary(ConsoleGrpc.getTrafficMethod(), request -> true, console::traffic)
                .unary(ConsoleGrpc.getOverviewMethod(), request -> true, console::overview)
                .unary(ConsoleGrpc.getObjectMethod(), request -> true, console::object)
                .unary(ConsoleGrpc.getChangesMethod(), request -> true, console::changes);
    }
}
