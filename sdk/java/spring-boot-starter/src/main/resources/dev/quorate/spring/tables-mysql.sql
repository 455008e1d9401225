-- The starter's tables for MySQL and MariaDB.
create table if not exists quorate_answer (
    store_scope varchar(50) not null,
    answer_key varchar(200) not null,
    answer longtext not null,
    changed_at_ms bigint not null,
    primary key (store_scope, answer_key),
    index quorate_answer_age (store_scope, changed_at_ms)
) engine = InnoDB character set utf8mb4 collate utf8mb4_bin;
create table if not exists quorate_position (
    store_scope varchar(50) not null,
    reader varchar(200) not null,
    feed_partition integer not null,
    read_until bigint not null,
    primary key (store_scope, reader, feed_partition)
) engine = InnoDB character set utf8mb4 collate utf8mb4_bin;
