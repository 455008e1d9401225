package dev.quorate.mover;

import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.zone.ZoneOffsetTransition;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/** The order of rows in time. Their columns have no zone, so one hour in autumn is there twice. */
final class Times {
    /** What one transaction does is taken to lie within this time. */
    static final Duration MOMENT = Duration.ofSeconds(1);

    private Times() {
    }

    /** Sorts by a column. At equal times the ids decide if they count up, and else the engine's counters. */
    static List<Row> sorted(List<Row> rows, String column) {
        record Key(Instant time, BigInteger rank, long counter, Row row) {
        }
        List<Key> keys = rows.stream().map(row -> new Key(blurred(row.time(column)), row.rank(), counter(row), row))
                .toList();
        Comparator<Key> order = Comparator.comparing(Key::time);
        order = keys.stream().allMatch(it -> it.rank != null) ? order.thenComparing(Key::rank)
                : Comparator.<Key, Instant>comparing(it -> Objects.requireNonNullElse(it.row.time(column), it.time))
                        .thenComparingLong(Key::counter);
        return keys.stream().sorted(order).map(Key::row).toList();
    }

    /** The first moment that a column can mean and that is not before another; or else that other one. */
    static Instant notBefore(Instant time, Instant floor) {
        ZonedDateTime local = time.atZone(ZoneId.systemDefault());
        for (ZonedDateTime it : List.of(local.withEarlierOffsetAtOverlap(), local.withLaterOffsetAtOverlap())) {
            if (!it.toInstant().isBefore(floor)) {
                return it.toInstant();
            }
        }
        return floor;
    }

    static boolean isNear(Instant one, Instant other) {
        return one != null && other != null && Duration.between(one, other).abs().compareTo(MOMENT) <= 0;
    }

    /** All times of the doubled hour count as equal. */
    private static Instant blurred(Instant time) {
        if (time == null) {
            return Instant.MIN;
        }
        ZoneId zone = ZoneId.systemDefault();
        ZoneOffsetTransition change = zone.getRules().getTransition(time.atZone(zone).toLocalDateTime());
        return change == null ? time : change.getInstant();
    }

    private static long counter(Row row) {
        Long counter = row.number(row.get("SEQUENCE_COUNTER_") != null ? "SEQUENCE_COUNTER_" : "TRANSACTION_ORDER_");
        return counter != null ? counter : Objects.requireNonNullElse(row.number("REV_"), 0L);
    }
}
