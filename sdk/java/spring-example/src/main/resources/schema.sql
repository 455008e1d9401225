create table payment (expense varchar(100), amount decimal(12, 2));
create table history (expense varchar(100), fact varchar(100));
