package dev.quorate.spring.test;

import dev.quorate.client.Answer;
import dev.quorate.client.Api;
import dev.quorate.client.BusinessError;
import dev.quorate.client.Event;
import dev.quorate.spring.AllVariables;
import dev.quorate.spring.EventHandler;
import dev.quorate.spring.FeedHandler;
import dev.quorate.spring.JobWorker;
import dev.quorate.spring.Variable;
import java.math.BigDecimal;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** An application with every annotation. */
@SpringBootConfiguration
@EnableAutoConfiguration
@Import(Legacy.class)
class Shop {
    record Line(String item, BigDecimal price, int count) {}

    record Priced(BigDecimal total, LocalDate day) {}

    record Purchase(BigDecimal amount) {}

    private final JdbcTemplate jdbc;

    Shop(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
        jdbc.execute("create table books (id serial, business varchar(50), entry varchar(200))");
    }

    void book(String business, String entry) {
        jdbc.update("insert into books (business, entry) values (?, ?)", business, entry);
    }

    List<String> books(String business) {
        return jdbc.queryForList("select entry from books where business = ? order by id", String.class, business);
    }

    @JobWorker("${shop.job:price}")
    Priced price(List<Line> lines, @Variable("rebate") Optional<BigDecimal> less) {
        var sum = lines.stream().map(it -> it.price().multiply(BigDecimal.valueOf(it.count())));
        BigDecimal total = sum.reduce(BigDecimal.ZERO, BigDecimal::add).subtract(less.orElse(BigDecimal.ZERO));
        return new Priced(total, LocalDate.of(2031, 3, 1));
    }

    @Transactional
    @JobWorker(value = "charge", result = "receipt", once = true)
    public String charge(Api.Job job, BigDecimal total) {
        book(job.businessKey(), "charged " + total);
        if (total.intValue() > 100) {
            throw new BusinessError("DECLINED");
        }
        return "R-" + job.businessKey();
    }

    @EventHandler(value = "task.before_submit", definition = "purchase")
    Answer reserve(Event event, int amount) {
        book(event.businessId(), "reserved " + amount);
        return amount > 1000 ? Answer.block("No budget") : amount > 100 ? Answer.warn("Much") : Answer.allow();
    }

    @EventHandler(value = "task.before_submit", phase = {Event.Phase.CONFIRM, Event.Phase.CANCEL})
    void end(Event event) {
        book(event.businessId(), event.phase() + " " + event.wasTried());
    }

    @EventHandler(value = "service.call", node = "pay")
    Map<String, Object> pay(Event event, @AllVariables Purchase purchase) {
        book(event.businessId(), "paid " + purchase.amount());
        if (purchase.amount().intValue() == 13) {
            throw new BusinessError("NO_STOCK");
        }
        return Map.of("paid", purchase.amount());
    }

    @EventHandler(value = "task.before_submit", jobType = "limit")
    Answer limit(Event event, int amount) {
        return amount > 10 ? Answer.block("Too much for " + event.operator()) : Answer.allow();
    }

    @FeedHandler(value = "copy", definition = "slow")
    void follow(Api.FeedEntry entry) {
        if (entry.kind().startsWith("process.")) {
            book(entry.businessKey(), entry.kind());
        }
    }
}
