//! Hostile and broken files: never a panic. The example `import_speed` times the large ones.

use bpmn::{Limits, import};

use crate::common::{self, file, process, run, through};
use crate::large_files;

/// A file with something of everything.
fn rich() -> String {
    process(
        r#"<documentation>é ü</documentation><extensionElements><z:properties/></extensionElements>
<laneSet><lane id="l"><flowNodeRef>u</flowNodeRef></lane></laneSet>
<startEvent id="s"/><sequenceFlow sourceRef="s" targetRef="u"/>
<userTask id="u" c:assignee="${a}" c:candidateGroups="b,${c ? 'd,e' : f}" c:dueDate="P1D" default="f1">
  <potentialOwner><resourceAssignmentExpression><formalExpression>user(a), group(b), c</formalExpression></resourceAssignmentExpression></potentialOwner>
</userTask>
<boundaryEvent id="b" attachedToRef="u" cancelActivity="false"><timerEventDefinition><timeCycle>R3/PT1H</timeCycle></timerEventDefinition></boundaryEvent>
<sequenceFlow sourceRef="b" targetRef="v"/><serviceTask id="v" f:expression="${x.y[0] + 1}" f:resultVariable="r"/>
<sequenceFlow sourceRef="v" targetRef="e"/>
<sequenceFlow id="f1" sourceRef="u" targetRef="g"/><exclusiveGateway id="g" default="f2"/>
<sequenceFlow id="f2" sourceRef="g" targetRef="sub"/>
<sequenceFlow id="f3" sourceRef="g" targetRef="e"><conditionExpression><![CDATA[= a > 1]]></conditionExpression></sequenceFlow>
<subProcess id="sub"><startEvent id="s2"/><sequenceFlow sourceRef="s2" targetRef="e2"/><endEvent id="e2"><terminateEventDefinition/></endEvent></subProcess>
<sequenceFlow sourceRef="sub" targetRef="t"/>
<intermediateCatchEvent id="t"><timerEventDefinition><timeDate>2030-01-31T09:30:00Z</timeDate></timerEventDefinition></intermediateCatchEvent>
<sequenceFlow sourceRef="t" targetRef="w"/>
<serviceTask id="w"><extensionElements><z:taskDefinition type="=t" retries="5"/><z:taskHeaders><z:header key="k" value="v"/></z:taskHeaders></extensionElements></serviceTask>
<sequenceFlow sourceRef="w" targetRef="e"/><endEvent id="e" q:outcome="done" q:outcomeClass="rejected"/>"#,
    )
}

/// A file with something of every element, event and dialect.
fn richest() -> String {
    file(
        r#"<message id="m" name="M" q:correlationKey="= key"/><signal id="g" name="G" f:scope="processInstance"/><error id="er" errorCode="E" c:errorMessage="${why}"/>
<escalation id="es" escalationCode="C"/><itemDefinition id="it" structureRef="xsd:long"/>
<timerEventDefinition id="later"><timeCycle>0 0 9 * * MON-FRI</timeCycle></timerEventDefinition>
<process id="p" c:versionTag="1" c:candidateStarterUsers="a"><dataObject id="d" itemSubjectRef="it"><extensionElements><a:value>5</a:value></extensionElements></dataObject>
<startEvent id="s"><messageEventDefinition messageRef="m"/><eventDefinitionRef>later</eventDefinitionRef></startEvent><sequenceFlow sourceRef="s" targetRef="a"/>
<sendTask id="a" messageRef="m" q:timeToLive="PT1H"><extensionElements><q:in source="= x" target="y"/></extensionElements></sendTask><sequenceFlow sourceRef="a" targetRef="b"/>
<receiveTask id="b" messageRef="m"/><sequenceFlow sourceRef="b" targetRef="c"/>
<callActivity id="c" calledElement="k" c:asyncBefore="true"><extensionElements><c:in variables="all"/><c:in source="a" target="b"/><c:out source="c" target="d"/><c:failedJobRetryTimeCycle>R5/PT5M</c:failedJobRetryTimeCycle></extensionElements>
<multiInstanceLoopCharacteristics c:collection="l" c:elementVariable="i"><completionCondition>${x}</completionCondition></multiInstanceLoopCharacteristics></callActivity>
<boundaryEvent id="ce" attachedToRef="c"><errorEventDefinition errorRef="er" c:errorCodeVariable="v"/></boundaryEvent><sequenceFlow sourceRef="ce" targetRef="jump"/>
<intermediateThrowEvent id="jump"><linkEventDefinition name="l"/></intermediateThrowEvent>
<sequenceFlow sourceRef="c" targetRef="r"/><businessRuleTask id="r" c:decisionRef="k" c:resultVariable="q" c:mapDecisionResult="singleEntry"/><sequenceFlow sourceRef="r" targetRef="sc"/>
<scriptTask id="sc" scriptFormat="groovy"><script>a = 1</script></scriptTask><sequenceFlow sourceRef="sc" targetRef="eg"/>
<eventBasedGateway id="eg"/><sequenceFlow sourceRef="eg" targetRef="e1"/><sequenceFlow sourceRef="eg" targetRef="e2"/>
<intermediateCatchEvent id="e1"><conditionalEventDefinition c:variableName="a"><condition>${a}</condition></conditionalEventDefinition></intermediateCatchEvent>
<intermediateCatchEvent id="e2"><signalEventDefinition signalRef="g"/></intermediateCatchEvent><sequenceFlow sourceRef="e1" targetRef="in"/><sequenceFlow sourceRef="e2" targetRef="in"/>
<inclusiveGateway id="in"/><sequenceFlow sourceRef="in" targetRef="cx"/><complexGateway id="cx"><activationCondition>= activationCount &gt; 0</activationCondition></complexGateway><sequenceFlow sourceRef="cx" targetRef="tx"/>
<transaction id="tx"><startEvent id="t1"/><sequenceFlow sourceRef="t1" targetRef="t2"/><userTask id="t2" f:skipExpression="${k}"><extensionElements><f:taskListener event="all" class="A"/>
<c:inputOutput><c:inputParameter name="x"><c:map><c:entry key="k"><c:list><c:value>1</c:value></c:list></c:entry></c:map></c:inputParameter></c:inputOutput></extensionElements>
<standardLoopCharacteristics loopMaximum="3"><loopCondition>= go</loopCondition></standardLoopCharacteristics></userTask>
<boundaryEvent id="u" attachedToRef="t2"><compensateEventDefinition/></boundaryEvent><association sourceRef="u" targetRef="h"/><task id="h" isForCompensation="true"/>
<sequenceFlow sourceRef="t2" targetRef="t3"/><endEvent id="t3"><cancelEventDefinition/></endEvent></transaction>
<boundaryEvent id="xc" attachedToRef="tx"><cancelEventDefinition/></boundaryEvent><sequenceFlow sourceRef="xc" targetRef="ah"/><sequenceFlow sourceRef="tx" targetRef="ah"/>
<adHocSubProcess id="ah" q:activeElements="= l"><serviceTask id="w" f:type="mail"><extensionElements><f:field name="to" stringValue="x"/></extensionElements></serviceTask><completionCondition>= done</completionCondition></adHocSubProcess>
<sequenceFlow sourceRef="ah" targetRef="th"/><intermediateThrowEvent id="th"><escalationEventDefinition escalationRef="es"/><compensateEventDefinition activityRef="tx"/></intermediateThrowEvent><sequenceFlow sourceRef="th" targetRef="e"/>
<intermediateCatchEvent id="land"><linkEventDefinition name="l"/></intermediateCatchEvent><sequenceFlow sourceRef="land" targetRef="e"/>
<endEvent id="e"><signalEventDefinition signalRef="g"/><errorEventDefinition errorRef="er"/></endEvent>
<subProcess id="ev" triggeredByEvent="true"><startEvent id="v1"><escalationEventDefinition/></startEvent><sequenceFlow sourceRef="v1" targetRef="v2"/>
<serviceTask id="v2"><extensionElements><z:taskDefinition type="t"/><z:ioMapping><z:output source="=a" target="b.c"/></z:ioMapping><z:executionListeners><z:executionListener eventType="end" type="l"/></z:executionListeners></extensionElements></serviceTask>
<sequenceFlow sourceRef="v2" targetRef="v3"/><endEvent id="v3"><terminateEventDefinition/></endEvent></subProcess></process>"#,
    )
}

/// A small generator (xorshift). Its seed must not be 0.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0
    }

    fn below(&mut self, end: usize) -> usize {
        usize::try_from(self.next() % end as u64).unwrap()
    }
}

/// Imports bytes that may be anything; the answer must be consistent.
fn try_import(bytes: &[u8]) -> bool {
    match import(bytes, &Limits::default()) {
        Ok(import) => {
            assert!(!import.definitions.is_empty());
            true
        }
        Err(problems) => {
            assert!(!problems.is_empty());
            assert!(problems.iter().all(|problem| !problem.to_string().is_empty()));
            false
        }
    }
}

#[test]
fn cut_and_flipped_files_never_panic() {
    let seed = seeds::seed(1);
    // Of the larger file every third place is tried.
    for (xml, step) in [(rich(), 1), (richest(), 3)] {
        assert!(run(&xml).is_ok(), "{:#?}", run(&xml));
        let bytes = xml.as_bytes();
        let mut accepted = 0;
        for at in (0..bytes.len()).step_by(step) {
            accepted += usize::from(try_import(&bytes[..at]));
            let mut random = Random(seed + at as u64);
            for _ in 0..4 {
                let mut broken = bytes.to_vec();
                broken[at] = u8::try_from(random.below(256)).unwrap();
                accepted += usize::from(try_import(&broken));
            }
            let mut shorter = bytes.to_vec();
            shorter.drain(at..(at + 1 + random.below(40)).min(bytes.len()));
            accepted += usize::from(try_import(&shorter));
        }
        // A flip in a name or a text is harmless; if nothing passed, this test would try nothing
        // deep.
        assert!(accepted > 100, "{accepted}");
    }
}

#[test]
fn exchanged_words_never_panic() {
    for xml in [rich(), richest()] {
        let words: Vec<&str> = xml.split_inclusive(|c: char| !c.is_alphanumeric()).collect();
        let mut random = Random(seeds::seed(7));
        for _ in 0..4_000 {
            let mut broken = words.clone();
            for _ in 0..=random.below(4) {
                let (from, to) = (random.below(words.len()), random.below(words.len()));
                broken[to] = words[from];
            }
            try_import(broken.concat().as_bytes());
        }
    }
}

#[test]
fn attribute_and_namespace_bombs_are_refused_by_their_limits() {
    for (rule, bomb) in large_files::bombs() {
        assert_eq!(run(&bomb).unwrap_err()[0].rule.as_str(), rule);
    }
}

#[test]
fn files_at_the_limits_are_read() {
    for (what, is_accepted, xml) in large_files::at_the_limits() {
        // The sound ones show that the readers were reached, not only the scan.
        assert_eq!(try_import(xml.as_bytes()), is_accepted, "many {what}");
    }
}

#[test]
fn a_model_of_a_thousand_elements_imports() {
    let mut body = String::from("<startEvent id='t0'/>");
    for n in 1..1_000 {
        let before = n - 1;
        body.push_str(&format!("<userTask id='t{n}' name='Task {n}' c:assignee='${{who}}'><incoming>f{n}</incoming></userTask>\n"));
        body.push_str(&format!(
            "<sequenceFlow id='f{n}' sourceRef='t{before}' targetRef='t{n}'/>\n"
        ));
    }
    body.push_str("<sequenceFlow id='last' sourceRef='t999' targetRef='e'/><endEvent id='e'/>");
    assert_eq!(common::definition(&process(&body)).elements.len(), 1_001);
}

#[test]
fn deep_nesting_of_sub_processes_is_walked_without_recursion() {
    let nested = (0..40).fold(String::new(), |inner, n| {
        format!("<subProcess id='x{n}'><startEvent id='s{n}'/><sequenceFlow sourceRef='s{n}' targetRef='e{n}'/><endEvent id='e{n}'/>{inner}</subProcess>")
    });
    let limits = Limits {
        depth_max: 1_000_000,
        bytes_max: usize::MAX,
        elements_max: 1_000_000,
        ..Limits::default()
    };
    assert!(import(through(&nested.replacen("'x39'", "'x'", 1)).as_bytes(), &limits).is_ok());
    // The XML library reads 65,535 levels.
    for (levels, is_read) in [(65_000, true), (100_000, false)] {
        let deep = format!("{}{}", "<group>".repeat(levels), "</group>".repeat(levels));
        assert_eq!(
            import(through(&format!("<task id='x'/>{deep}")).as_bytes(), &limits).is_ok(),
            is_read
        );
    }
}
