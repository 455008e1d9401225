//! The zone in which a time is read, and the beat of a cycle. Start timers and the timers of an
//! instance have to agree on both.

use std::sync::Arc;

use engine::mailbox::{StartTimer, next_firing, timers_of};
use engine::{ActivityState, Calendar, Command, Directory, LEVEL, Limits, Millis};
use jiff::Timestamp;

use crate::support::notation::to_xml;
use crate::support::{Driver, model};

const BERLIN: &str = "Europe/Berlin";
const SHANGHAI: &str = "Asia/Shanghai";
/// A Saturday.
const NOW: &str = "2026-01-31T10:00";

/// Times are written in UTC, to the minute.
fn at(time: &str) -> Millis {
    Millis(format!("{time}Z").parse::<Timestamp>().unwrap().as_millisecond() as u64)
}

fn shown(times: &[Millis]) -> String {
    let one = |it: &Millis| Timestamp::from_millisecond(it.0 as i64).unwrap().to_string();
    Vec::from_iter(times.iter().map(one)).join(" ").replace(":00Z", "")
}

fn calendar(zone: &str) -> Calendar {
    Calendar { time_zone: zone.to_owned(), ..Calendar::default() }
}

fn directory(zone: &str) -> Arc<Directory> {
    Arc::new(Directory { calendar: calendar(zone), ..Directory::default() })
}

fn start_timer(timer: &str, zone: &str, now: &str, level: u32) -> Result<StartTimer, String> {
    let model = model(&format!("start t {} -> e\nend e", timer.replace(' ', "~")));
    let found = timers_of(&model, &Limits::default(), at(now), &calendar(zone), level);
    found.map(|mut all| all.remove(0)).map_err(|problems| problems[0].message.clone())
}

fn of_start(first: StartTimer) -> Vec<Millis> {
    let all = std::iter::successors(Some(first), |it| next_firing(it, it.due));
    all.take(3).map(|it| it.due).collect()
}

/// The calendar changes once the timer is set, which must not move it.
fn of_boundary(timer: &str, zone: &str, now: &str) -> Vec<Millis> {
    let timer = timer.replace(' ', "~");
    let file = format!("start s -> a\nuser a -> e\nboundary b on=a {timer} keep -> e\nend e");
    let mut driver = Driver::new(model(&file));
    (driver.library.directory, driver.now) = (directory(zone), at(now));
    driver.start(&[]).unwrap();
    driver.library.directory = Arc::default();
    let mut times = Vec::new();
    while let Some(timer) = driver.open("b").filter(|_| times.len() < 3) {
        let state = &driver.instance.activity(timer).unwrap().state;
        let ActivityState::Timer(engine::TimerState { due, .. }) = *state else { panic!() };
        driver.now = driver.now.max(due);
        driver.command(&Command::FireTimer { timer, due }).unwrap();
        times.push(due);
    }
    times
}

/// The first three firings.
#[track_caller]
fn fires(timer: &str, zone: &str, now: &str, expected: &str) {
    assert_eq!(
        shown(&of_start(start_timer(timer, zone, now, LEVEL).unwrap())),
        expected,
        "{timer}"
    );
    assert_eq!(shown(&of_boundary(timer, zone, now)), expected, "{timer} in an instance");
}

#[test]
fn a_time_is_in_the_zone_that_it_names_or_else_in_that_of_the_calendar() {
    for (time, hour) in [
        ("2031-03-01T09:00:00", "01:00"),
        ("2031-03-01 09:00:00", "01:00"),
        ("2031-03-01 09:00+01:00", "08:00"),
        ("2031-03-02", "16:00"),
        ("2031-03-02[Asia/Tokyo]", "15:00"),
        ("2031-03-01T09:00:00Z", "09:00"),
        ("2031-03-01T09:00:00-03:30", "12:30"),
        ("2031-03-01T09:00:00[Asia/Tokyo]", "00:00"),
        ("2031-03-01T09:00@Europe/Berlin", "08:00"),
        ("2031-03-01T09:00:00+01:00[Europe/Berlin]", "08:00"),
        ("2031-03-01T09:00:00Z[Europe/Berlin]", "09:00"),
        ("2031-03-01T09:00:00[GMT+7]", "02:00"),
        ("=\"2031-03-01T09:00:00[Asia/Tokyo]\"", "00:00"),
        ("=date and time(\"2031-03-01T09:00:00@Europe/Berlin\")", "08:00"),
        ("=date and time(\"2031-03-01T09:00:00\")", "01:00"),
        ("=date(\"2031-03-02\")", "16:00"),
    ] {
        fires(&format!("date={time}"), SHANGHAI, NOW, &format!("2031-03-01T{hour}"));
    }
}

#[test]
fn a_due_date_is_in_the_zone_of_the_calendar() {
    let mut driver = Driver::new(model("start s -> a\nuser a due=2031-03-01T09:00:00 -> e\nend e"));
    driver.library.directory = directory(SHANGHAI);
    driver.start(&[]).unwrap();
    let task = driver.instance.task(driver.open("a").unwrap()).unwrap();
    assert_eq!(task.items.values().next().unwrap().data.due, Some(at("2031-03-01T01:00")));
}

#[test]
fn days_of_a_duration_keep_their_hour() {
    fires("duration=P1D", BERLIN, "2026-03-28T11:00", "2026-03-29T10:00");
    fires("duration=PT24H", BERLIN, "2026-03-28T11:00", "2026-03-29T11:00");
    fires("duration=P1M", "UTC", NOW, "2026-02-28T10:00");
    fires("duration=P1Y2M10DT2H30M", "UTC", NOW, "2027-04-10T12:30");
}

#[test]
fn a_duration_of_an_expression_has_days_only_if_it_is_written_with_them() {
    for (duration, hour) in [
        ("duration(\"PT48H\")", "11"),
        ("duration(\"PT24H\") * 2", "11"),
        ("date(\"2026-01-03\") - date(\"2026-01-01\")", "11"),
        ("duration(\"P2D\")", "10"),
        ("if true then @\"P2D\" else @\"PT1H\"", "10"),
        ("\"P2D\"", "10"),
    ] {
        let (now, due) = ("2026-03-28T11:00", format!("2026-03-30T{hour}:00"));
        fires(&format!("duration=={duration}"), BERLIN, now, &due);
        let task = format!("start s -> a\nuser a due=={} -> e\nend e", duration.replace(' ', "~"));
        let mut driver = Driver::new(model(&task));
        (driver.library.directory, driver.now) = (directory(BERLIN), at(now));
        driver.start(&[]).unwrap();
        let task = driver.instance.task(driver.open("a").unwrap()).unwrap();
        assert_eq!(task.items.values().next().unwrap().data.due, Some(at(&due)), "{duration}");
    }
    fires("duration==duration(\"PT90M0.5S\")", BERLIN, NOW, "2026-01-31T11:30:00.5Z");
}

#[test]
fn today_is_the_day_in_the_zone_of_the_calendar() {
    let tomorrow = "date==today() + duration(\"P1D\")";
    fires(tomorrow, SHANGHAI, "2026-01-31T23:00", "2026-02-01T16:00");
    fires(tomorrow, "america/new_york", "2026-02-01T01:00", "2026-02-01T05:00");
    fires(tomorrow, "UTC", "2026-01-31T23:00", "2026-02-01T00:00");
}

#[test]
fn a_check_of_a_form_reads_the_day_of_the_calendar() {
    let file = r#"<extensionElements><fields xmlns="https://quorate.dev/form">
        <field name="day" type="date" check="= date(day) = today()" message="Not today"/>
        </fields></extensionElements>
        start s -> a
        user a -> e
        end e"#;
    let mut driver = Driver::new(model(file));
    (driver.library.directory, driver.now) = (directory(SHANGHAI), at("2026-01-31T23:00"));
    assert!(driver.start(&["day=\"2026-01-31\""]).is_err());
    driver.start(&["day=\"2026-02-01\""]).unwrap();
}

#[test]
fn cron_is_in_the_zone_that_it_names_or_else_in_that_of_the_calendar() {
    for (cron, hour) in [
        ("0 0 9 * * MON-FRI", "01"),
        ("0 0 9 * * MON,TUE,WED", "01"),
        ("0 0 9 * * MON-FRI [Europe/Berlin]", "08"),
        ("CRON_TZ=Asia/Tokyo 0 9 * * 1-5", "00"),
    ] {
        let expected = [2, 3, 4].map(|day| format!("2026-02-0{day}T{hour}:00")).join(" ");
        fires(&format!("cycle={cron}"), SHANGHAI, NOW, &expected);
    }
    fires("cycle=@daily", SHANGHAI, NOW, "2026-01-31T16:00 2026-02-01T16:00 2026-02-02T16:00");
    fires("cycle=0 0 9 1 1 ? 2030-2031", "UTC", NOW, "2030-01-01T09:00 2031-01-01T09:00");
}

/// In Berlin, 2:30 does not exist on 29 March 2026, and comes twice on 25 October.
#[test]
fn a_daily_time_comes_once_a_day_when_the_clocks_change() {
    for cycle in ["cycle=0 30 2 * * *", "cycle=R/2026-01-01T02:30:00/P1D"] {
        let spring = "2026-03-28T01:30 2026-03-29T01:30 2026-03-30T00:30";
        fires(cycle, BERLIN, "2026-03-27T12:00", spring);
        let autumn = "2026-10-24T00:30 2026-10-25T00:30 2026-10-26T01:30";
        fires(cycle, BERLIN, "2026-10-23T12:00", autumn);
    }
    let from_the_gap = "2026-03-29T01:30 2026-03-30T00:30";
    fires("cycle=R2/2026-03-29T02:30:00/P1D", BERLIN, NOW, from_the_gap);
    let from_the_second = "2026-10-25T01:30 2026-10-26T01:30";
    fires("cycle=R2/2026-10-25T02:30:00+01:00[Europe/Berlin]/P1D", "UTC", NOW, from_the_second);
    let mixed = "2026-03-29T01:15 2026-03-29T01:45 2026-03-30T00:15";
    fires("cycle=0 15,45 2,3 * * *", BERLIN, "2026-03-28T12:00", mixed);
}

#[test]
fn an_hourly_time_comes_every_hour_when_the_clocks_change() {
    for cycle in ["cycle=0 30 * * * *", "cycle=R/2026-01-01T02:30:00/PT1H"] {
        for day in ["2026-03-29", "2026-10-25"] {
            let expected = format!("{day}T00:30 {day}T01:30 {day}T02:30");
            fires(cycle, BERLIN, &format!("{day}T00:00"), &expected);
        }
    }
}

#[test]
fn a_cycle_keeps_the_beat_of_its_start() {
    let in_berlin = "2026-03-28T09:00 2026-03-29T08:00 2026-03-30T08:00";
    fires("cycle=R/2026-03-28T10:00:00+01:00[Europe/Berlin]/P1D", SHANGHAI, NOW, in_berlin);
    fires("cycle=R/2026-03-28T10:00:00@Europe/Berlin/P1D", SHANGHAI, NOW, in_berlin);
    fires("cycle=R/P1D", BERLIN, "2026-03-27T09:00", in_berlin);
    let at_an_offset = "2026-03-28T09:00 2026-03-29T09:00 2026-03-30T09:00";
    fires("cycle=R/2026-03-28T10:00:00+01:00/P1D", BERLIN, NOW, at_an_offset);
    fires("cycle=R/P1M", "UTC", NOW, "2026-02-28T10:00 2026-03-31T10:00 2026-04-30T10:00");
}

#[test]
fn beats_that_have_passed_are_left_out_and_count() {
    let evenings = "2026-01-31T21:00 2026-02-01T21:00 2026-02-02T21:00";
    fires("cycle=R/2022-01-01T21:00:00Z/P1D", BERLIN, NOW, evenings);
    fires("cycle=R/1960-01-01T21:00:00Z/PT24H", BERLIN, NOW, evenings);
    fires("cycle=R4/2026-01-29T21:00:00Z/P1D", BERLIN, NOW, "2026-01-31T21:00 2026-02-01T21:00");
    fires("cycle=R2/2022-01-01T21:00:00Z/P1D", BERLIN, NOW, NOW);
    fires("cycle=R2/2026-01-31T09:59:00Z/PT1H", BERLIN, NOW, "2026-01-31T09:59 2026-01-31T10:59");
    let daily = start_timer("cycle=R/2026-02-01T09:00:00/P1D", BERLIN, NOW, LEVEL).unwrap();
    assert_eq!(next_firing(&daily, at("2026-07-01T12:00")).unwrap().due, at("2026-07-02T07:00"));
}

#[test]
fn at_level_1_cycles_are_kept_as_release_0_1_0_reads_them_and_go_on_in_utc() {
    for (cycle, every) in [("0 0 10 * * *", "0 0 10 * * *"), ("R/2026-03-28T11:00:00/P1D", "P1D")] {
        let first = start_timer(&format!("cycle={cycle}"), BERLIN, "2026-03-27T12:00", 1).unwrap();
        assert_eq!(first.every.as_deref(), Some(every));
        assert_eq!(shown(&of_start(first)), "2026-03-28T10:00 2026-03-29T10:00 2026-03-30T10:00");
    }
}

#[test]
fn what_is_no_time_is_refused_with_its_cause() {
    for (kind, texts, cause) in [
        ("duration", &["", "10 minutes", "P", "PT", "-PT5M", "P99999999Y"][..], "duration"),
        ("date", &["", "tomorrow", "2026-13-01T00:00:00Z"], "no date-time"),
        ("date", &["1960-01-01T00:00:00Z"], "before 1970"),
        ("date", &["2031-03-01T09:00:00[Asia/Peking]"], "time zone Asia/Peking"),
        ("cycle", &["", "Rx/PT5M", "R3"], "no cycle"),
        ("cycle", &["R3/a/b/PT1H"], "no date-time"),
        ("cycle", &["R0/PT5M"], "0 times"),
        ("cycle", &["R/PT0S"], "no time between"),
        ("cycle", &["0 0 0 30 2 ?"], "never comes"),
        ("cycle", &["0 0 9 * * * [Berlin]", "R/2031-03-01T09:00@Berlin/P1D"], "time zone Berlin"),
    ] {
        for text in texts {
            let error = start_timer(&format!("{kind}==\"{text}\""), "UTC", NOW, LEVEL).unwrap_err();
            assert!(error.contains(cause), "{text}: {error}");
        }
    }
    let file = to_xml("start t cycle=R/2031-01-10T10:00:00+01:00[Europe/Bonn]/P1D -> e\nend e");
    let problems = bpmn::import(file.as_bytes(), &bpmn::Limits::default()).unwrap_err();
    assert!(format!("{problems:?}").contains("time zone \\\"Europe/Bonn"), "{problems:?}");
}
