//! Gets the number of a request before its instance starts. Partition 0 counts for all partitions.
//!
//! A number is used up once it is drawn. If the start is lost after that, the sequence has a gap.

use engine::{Applied, Key, NumberSeries, Partition, Record};

use crate::context::{Answered, Beginning, Context, Outcome};
use crate::failure;
use crate::library::Deployed;
use crate::request::{AnswerBody, Ask, Failure};

/// Makes a number the business key of a start, if its process has a rule for that. `proposed` is the
/// instance of an earlier attempt that waits for pre-events.
pub(super) async fn give(
    context: &Context,
    start: &mut Beginning,
    proposed: Option<Key>,
) -> Result<(), Failure> {
    let ports = &context.ports;
    let model = ports.models.get(ports.store.as_ref(), &start.definition)?;
    if model.definition().policies.number.is_none() {
        return Ok(());
    }
    // The handlers have been told the number of that attempt.
    if let Some(key) = proposed.filter(|_| start.business_key.is_none())
        && let Some(earlier) = ports.store.instance(key).map_err(failure::unreadable)?
        && let Some(number) = earlier.business_key()
    {
        start.business_key = Some(number.to_owned());
        return Ok(());
    }
    let Some(series) = series_of(context, &model, start)? else { return Ok(()) };
    let answer = ports.peers.ask(Partition(0), Ask::Number(series)).await?;
    let AnswerBody::Number(number) = answer.body else { return Err(failure::lost()) };
    start.business_key = Some(number);
    Ok(())
}

fn series_of(
    context: &Context,
    model: &engine::Model,
    start: &Beginning,
) -> Result<Option<NumberSeries>, Failure> {
    let library = Deployed::of(&context.ports);
    // The instance has no key yet, and no refusal depends on it.
    let command = start.command(Key::instance_of(context.partition, 1));
    let series =
        engine::series_for(model, &library, command, context.now(), &context.options.limits);
    library.outcome()?;
    series.map_err(|rejection| {
        context.counters.rejections.add();
        failure::rejected(&rejection, None)
    })
}

/// Draws the next number of a series. Only partition 0 is asked.
pub(crate) async fn draw(context: &Context, series: NumberSeries) -> Outcome {
    loop {
        let proposed = context.ports.log.propose(Record::Number(series.clone())).await;
        let committed = proposed.map_err(failure::not_proposed)?;
        if let Applied::Done { revision } = committed.applied {
            let body = AnswerBody::Number(series.number(revision));
            return Ok(Answered::new(Some(committed.position), body));
        }
    }
}
