-- The starter's tables for PostgreSQL and H2.
create table if not exists quorate_answer (
    store_scope varchar(50) not null,
    answer_key varchar(200) not null,
    answer text not null,
    changed_at_ms bigint not null,
    primary key (store_scope, answer_key)
);
create index if not exists quorate_answer_age on quorate_answer (store_scope, changed_at_ms);
create table if not exists quorate_position (
    store_scope varchar(50) not null,
    reader varchar(200) not null,
    feed_partition integer not null,
    read_until bigint not null,
    primary key (store_scope, reader, feed_partition)
);
