"""Where a feed reader keeps its positions, and a handler its answers."""

import json
import os
import re
import sys
import threading
import time
import weakref
from collections import OrderedDict
from collections.abc import Callable, Sequence
from contextlib import closing
from datetime import timedelta
from pathlib import Path
from typing import Any, Protocol

# It gets the text that is stored, or None, and the transaction. It returns the text to store.
Work = Callable[[str | None, Any], str]


class Positions(Protocol):
    def load(self, partition: int) -> int:
        """The saved position, or 0."""

    def save(self, partition: int, position: int) -> None: ...


class AsyncPositions(Protocol):
    async def load(self, partition: int) -> int: ...
    async def save(self, partition: int, position: int) -> None: ...


class Store(Protocol):
    def update(self, key: str, work: Work) -> str:
        """Locks the key, also if it is new, and stores and returns what `work` returns, all in one transaction.

        If `work` raises an exception, it rolls back and lets that exception pass.
        """


class MemoryPositions:
    def __init__(self) -> None:
        self._positions: dict[int, int] = {}

    def load(self, partition: int) -> int:
        return self._positions.get(partition, 0)

    def save(self, partition: int, position: int) -> None:
        self._positions[partition] = position


class FilePositions:
    """A JSON file for one reader. A crash leaves the old or the new file."""

    def __init__(self, path: str | os.PathLike[str]) -> None:
        self._path = Path(path)
        self._positions: dict[str, int] = json.loads(self._path.read_bytes()) if self._path.exists() else {}

    def load(self, partition: int) -> int:
        return self._positions.get(str(partition), 0)

    def save(self, partition: int, position: int) -> None:
        positions, new = {**self._positions, str(partition): position}, self._path.with_name(f"{self._path.name}.new")
        with new.open("w") as file:
            json.dump(positions, file)
            file.flush()
            os.fsync(file.fileno())
        new.replace(self._path)
        self._positions = positions


class SqlPositions:
    """A table on your DB-API connection. Saving commits, so write the facts on that connection and do not commit.

    If your loop ends within a page, roll back. Each `reader` has positions of its own.
    """

    def __init__(self, connection: Any, reader: str = "feed", table: str = "quorate_positions") -> None:
        self._sql, self._reader = _Sql(connection, table), reader
        columns = "reader varchar(200), part integer, next_after bigint not null, primary key (reader, part)"
        self._sql.run(f"create table if not exists $table ({columns})")
        self._read()

    def load(self, partition: int) -> int:
        return self._positions.get(partition, 0)

    def save(self, partition: int, position: int) -> None:
        before = self._positions.get(partition)
        try:
            if before is None:
                self._sql.run("insert into $table values (?, ?, ?)", self._reader, partition, position)
            else:
                change = "update $table set next_after = ? where reader = ? and part = ? and next_after = ?"
                self._sql.run(change, position, self._reader, partition, before)
            if self._sql.changed == 0:
                raise LookupError(f"the position of partition {partition} is no longer {before}")
        except Exception as error:
            self._sql.connection.rollback()
            self._read()
            if self._positions.get(partition) == before:
                raise
            raise RuntimeError(f"another reader is named {self._reader} too; this page is undone") from error
        self._sql.connection.commit()
        self._positions[partition] = position

    def _read(self) -> None:
        rows = self._sql.run("select part, next_after from $table where reader = ?", self._reader)
        self._positions = {int(partition): int(position) for partition, position in rows}
        self._sql.connection.commit()


class MemoryStore:
    """The answers to the newest `keys_max` keys. It forgets them with its process, so use it for checks and tests."""

    def __init__(self, keys_max: int = 100_000) -> None:
        self._keys_max, self._guard = keys_max, threading.Lock()
        self._texts: OrderedDict[str, str] = OrderedDict()
        self._locks: weakref.WeakValueDictionary[str, threading.Semaphore] = weakref.WeakValueDictionary()

    def update(self, key: str, work: Work) -> str:
        with self._guard:
            lock = self._locks.setdefault(key, threading.Semaphore())
        with lock:
            text = work(self._texts.get(key), None)
            with self._guard:
                self._texts[key] = text
                if len(self._texts) > self._keys_max:
                    self._texts.popitem(last=False)
            return text


class SqlStore:
    """A table in your database. `connect` opens a DB-API connection, which the store closes after one event.

    The handler's function gets it as `event.transaction`. What it writes there is committed with the answer, or not at
    all, so it must not commit by itself.
    """

    def __init__(self, connect: Callable[[], Any], table: str = "quorate_answers") -> None:
        self._connect, self._table = connect, table
        with closing(connect()) as connection:
            columns = "event_key varchar(200) primary key, answers text not null, touched_at bigint not null"
            _Sql(connection, table).run(f"create table if not exists $table ({columns})")
            connection.commit()

    def update(self, key: str, work: Work) -> str:
        with closing(self._connect()) as connection:
            sql = _Sql(connection, self._table)
            try:
                self._provide_row(sql, key)
                # Writing the row locks it in every database.
                sql.run("update $table set touched_at = ? where event_key = ?", int(time.time()), key)
                text = work(sql.run("select answers from $table where event_key = ?", key)[0][0] or None, connection)
                sql.run("update $table set answers = ? where event_key = ?", text, key)
                connection.commit()
            except BaseException:
                connection.rollback()
                raise
            return text

    def forget(self, older_than: timedelta) -> None:
        """Removes old keys. Keep them for longer than an approval may take, and an administrator may retry a call."""
        with closing(self._connect()) as connection:
            before = int(time.time() - older_than.total_seconds())
            _Sql(connection, self._table).run("delete from $table where touched_at < ?", before)
            connection.commit()

    @staticmethod
    def _provide_row(sql: "_Sql", key: str) -> None:
        """A row must exist before it can be locked. Databases have no common word for "insert unless it is there"."""
        find = "select 1 from $table where event_key = ?"
        if not sql.run(find, key):
            try:
                sql.run("insert into $table values (?, '', ?)", key, int(time.time()))
            except Exception:
                sql.connection.rollback()
                if not sql.run(find, key):
                    raise
        sql.connection.commit()


class _Sql:
    def __init__(self, connection: Any, table: str) -> None:
        if not re.fullmatch(r"[A-Za-z_][A-Za-z0-9_.]*", table):
            raise ValueError(f"{table!r} is no plain name of a table")
        autocommit = getattr(connection, "autocommit", None)
        modules = [sys.modules[it.__module__.partition(".")[0]] for it in type(connection).__mro__]
        driver = next((it for it in modules if hasattr(it, "paramstyle")), None)
        if driver is None:
            raise TypeError(f"{type(connection).__name__} is no connection of a DB-API driver")
        is_sqlite = driver.__name__ == "sqlite3"
        if autocommit is True or is_sqlite and autocommit is not False and connection.isolation_level is None:
            raise ValueError("the connection commits each statement by itself; turn autocommit off")
        self.connection, self._table, self._style = connection, table, driver.paramstyle
        self.changed = 0

    def run(self, statement: str, *values: object) -> list[tuple[Any, ...]]:
        mark = {"qmark": "?", "numeric": ":{}", "named": ":p{}"}.get(self._style, "%s")
        for number in range(1, len(values) + 1):
            statement = statement.replace("?", mark.format(number), 1)
        named = {f"p{number}": value for number, value in enumerate(values, 1)}
        with closing(self.connection.cursor()) as cursor:
            cursor.execute(statement.replace("$table", self._table), named if self._style == "named" else values)
            rows: Sequence[Any] = cursor.fetchall() if cursor.description else []
            self.changed = cursor.rowcount
        return [tuple(row.values() if isinstance(row, dict) else row) for row in rows]
