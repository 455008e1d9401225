//! Turns an old argument into the field of a request, and a reply into its old shape. The type of the
//! place chooses the way, so the tables name only what goes where.

use std::time::Duration;

use proto::v1;
use uuid::Uuid;

use super::api::InstanceStatus;
use super::types::{BackTo, By, Operator, Page, Position, Resubmission, Siblings, TaskRef};
use crate::{Variables, to_json};

pub(super) trait Recast<T> {
    fn recast(self) -> T;
}

impl<T> Recast<T> for T {
    fn recast(self) -> T {
        self
    }
}

impl<T> Recast<Option<T>> for T {
    fn recast(self) -> Option<T> {
        Some(self)
    }
}

macro_rules! recasts {
    ($it:ident; $($from:ty => $to:ty = $value:expr;)*) => {$(
        impl Recast<$to> for $from {
            fn recast(self) -> $to {
                let $it = self;
                $value
            }
        }
    )*};
}

recasts! {
    it;
    &str => String = it.to_owned();
    &Variables => String = to_json(it);
    Option<&Variables> => Option<String> = it.map(to_json);
    Option<Uuid> => Option<String> = it.map(|id| id.to_string());
    Duration => u64 = it.as_millis().try_into().unwrap_or(u64::MAX);
    Page => Option<v1::Page> = Some(v1::Page { page_size: it.size, cursor: it.cursor });
    &Operator => Option<v1::Operator> =
        Some(v1::Operator { user: it.user.clone(), groups: it.groups.clone() });
    &By => Option<v1::Act> = Some(v1::Act {
        request_id: it.request_id.recast(),
        operator: (&it.operator).recast(),
        expected_version: it.expected_version,
        known_version: it.known_version,
        dry_run: it.dry_run,
        ..Default::default()
    });
    TaskRef => Option<v1::TaskName> = Some(match it {
        TaskRef::Key(key) => key.into(),
        TaskRef::Node { instance_key, node } => v1::TaskName::at(instance_key, node),
    });
    InstanceStatus => Option<String> = match it {
        InstanceStatus::Any => None,
        InstanceStatus::Running => Some("running".to_owned()),
        InstanceStatus::Finished => Some("finished".to_owned()),
    };
    &BackTo => i32 = i32::from(match it {
        BackTo::Initiator => v1::ReturnTo::Initiator,
        BackTo::Previous => v1::ReturnTo::Previous,
        BackTo::Node(_) => v1::ReturnTo::Node,
        BackTo::Signer => v1::ReturnTo::Signer,
    });
    BackTo => Option<String> = if let BackTo::Node(node) = it { Some(node) } else { None };
    Option<Siblings> => i32 = i32::from(match it {
        None => v1::SiblingPolicy::Unspecified,
        Some(Siblings::Cancel) => v1::SiblingPolicy::Cancel,
        Some(Siblings::Keep) => v1::SiblingPolicy::Keep,
    });
    Option<Resubmission> => i32 = i32::from(match it {
        None => v1::Resubmission::Unspecified,
        Some(Resubmission::Replay) => v1::Resubmission::Replay,
        Some(Resubmission::StraightBack) => v1::Resubmission::StraightBack,
    });
    Position => i32 = i32::from(match it {
        Position::Before => v1::ApproverPosition::Before,
        Position::After => v1::ApproverPosition::After,
        Position::Parallel => v1::ApproverPosition::Parallel,
    });
}
