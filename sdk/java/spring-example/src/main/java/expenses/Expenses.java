package expenses;

import dev.quorate.client.Answer;
import dev.quorate.client.Api;
import dev.quorate.spring.EventHandler;
import dev.quorate.spring.FeedHandler;
import dev.quorate.spring.JobWorker;
import java.math.BigDecimal;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;

@SpringBootApplication
public class Expenses {
    @Autowired JdbcTemplate jdbc;

    public static void main(String[] arguments) {
        SpringApplication.run(Expenses.class, arguments);
    }

    @EventHandler("task.before_submit")
    Answer check(double amount) {
        return amount > 1000 ? Answer.warn("This is more than usual.") : Answer.allow();
    }

    @JobWorker(value = "pay", once = true)
    void pay(Api.Job job, BigDecimal amount) {
        jdbc.update("insert into payment values (?, ?)", job.businessKey(), amount);
    }

    @FeedHandler("history")
    void note(Api.FeedEntry fact) {
        jdbc.update("insert into history values (?, ?)", fact.businessKey(), fact.kind());
    }
}
