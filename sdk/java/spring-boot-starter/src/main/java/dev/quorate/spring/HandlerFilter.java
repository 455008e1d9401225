package dev.quorate.spring;

import dev.quorate.client.HandlerKit;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Supplier;

/** Answers the engine's calls. As a filter it can stand before Spring Security, which would want a CSRF token. */
final class HandlerFilter implements Filter {
    private final Supplier<Optional<HandlerKit>> kit;

    HandlerFilter(Supplier<Optional<HandlerKit>> kit) {
        this.kit = kit;
    }

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        var call = (HttpServletRequest) request;
        Optional<HandlerKit> handlers = kit.get();
        if (handlers.isEmpty() || !call.getMethod().equals("POST")) {
            chain.doFilter(request, response);
            return;
        }
        HandlerKit.Response answer = handlers.get().handle(call::getHeader, call.getInputStream());
        ((HttpServletResponse) response).setStatus(answer.status());
        response.setContentType("application/json");
        response.getOutputStream().write(answer.body().getBytes(StandardCharsets.UTF_8));
    }
}
