// Files that are not deployed yet: what the server finds in them, and deploying them.

import { useEffect, useMemo, useState } from 'preact/hooks';
import { ownChanges, send, type Problem, type Schema } from '../api/client';
import { explain } from '../api/explain';
import { useLoad } from '../api/live';
import { all, isLine, isNode, parse, processOf, titleOf } from '../diagram/model';
import { findingWords, originalOf, withCode } from '../findings/words';
import { toast, toastProblem } from '../kit/dialog';
import { Icon } from '../kit/icons';
import { capOf, useKeys } from '../kit/keys';
import { Empty, Original, Tabs, Waiting } from '../kit/parts';
import { go } from '../route';
import { count, isChinese, joined, t } from '../words';
import { Compare } from './compare';
import { Cards, Picture, useChoice, type Mark } from './picture';
import { isSame, pathOf, useFile, type Deployed } from './shelf';
import { Versions, versionWords } from './versions';

type Finding = Schema['Finding'];
type DeployReply = Schema['DeployReply'];

export interface Dropped {
  name: string;
  /** They are sent as they are, so that what is deployed is what was checked. */
  bytes: ArrayBuffer;
  xml: string;
  isDecision: boolean;
  isForm: boolean;
  /** The server unpacks it. */
  isArchive: boolean;
  /** Of its first process or decision. */
  key?: string;
}

export async function read(file: File): Promise<Dropped> {
  const bytes = await file.arrayBuffer();
  const xml = new TextDecoder().decode(bytes);
  const parsed = parse(xml);
  const isDecision = /\.dmn$/i.test(file.name) || /\/DMN\//.test(parsed.documentElement.namespaceURI ?? '');
  return {
    name: file.name,
    bytes,
    xml,
    isDecision,
    isForm: /\.form$/i.test(file.name) || xml.trimStart().startsWith('{'),
    isArchive: xml.startsWith('PK\x03\x04'),
    key: (isDecision ? all(parsed, 'decision')[0] : processOf(parsed))?.id,
  };
}

function deploy(files: Dropped[], isDry: boolean) {
  const body = new FormData();
  files.forEach(it => body.append('files', new Blob([it.bytes]), it.name));
  return send<DeployReply>(`/v1/definitions?dry_run=${isDry}`, { method: 'POST', body });
}

const resultsOf = (reply?: DeployReply) => [
  ...(reply?.definitions.map(it => ({ ...it, isDecision: false })) ?? []),
  ...(reply?.decisions.map(it => ({ ...it, key: it.id, isDecision: true })) ?? []),
  ...(reply?.forms.map(it => ({ ...it, key: it.id, name: null, isDecision: false, isForm: true })) ?? []),
];

/** Errors first. A notice about a whole file comes with each process in it, and counts once. */
function findingsOf(reply?: DeployReply, problem?: Problem) {
  const found = problem?.body.findings ?? resultsOf(reply).flatMap(it => it.notices);
  return [...new Map(found.map(it => [JSON.stringify(it), it])).values()].sort((a, b) => +isError(b) - +isError(a));
}

const isError = (it: Finding) => it.severity === 'error';

function marksOf(findings: Finding[], files: Dropped[]): Mark[] {
  const parsed = new Map(files.map(it => [it.name, parse(it.xml)]));
  return findings.map((it, at) => {
    // A timer or a field has no shape, but the node around it has.
    let shape: Element | null | undefined = parsed.get(it.resource)?.getElementById(it.element ?? '');
    while (shape && !isNode(shape) && !isLine(shape)) shape = shape.parentElement;
    const place = [
      (files.length > 1 || files[0].isArchive) && it.resource,
      shape ? titleOf(shape) : it.element,
      `${it.line}:${it.column}`,
    ];
    const words = (
      <>
        <p>{withCode(findingWords(it))}</p>
        <p class="q">
          {[isError(it) ? t('Error', '错误') : t('Notice', '提醒'), ...place].filter(Boolean).join(' · ')}
        </p>
        {isChinese && <Original text={originalOf(it)} />}
      </>
    );
    return { number: at + 1, at: shape?.id, state: isError(it) ? 'incident' : 'notice', words };
  });
}

function verdictOf(findings: Finding[], reply?: DeployReply, problem?: Problem): [tone: string, words: string] {
  const errors = findings.filter(isError).length;
  const notices = findings.length - errors;
  const found = joined(
    [
      errors && t(count(errors, 'error'), `${errors}处错误`),
      notices && t(count(notices, 'notice'), `${notices}处提醒`),
    ].filter(it => it !== 0),
  );
  if (errors) return ['ci', t(`cannot be deployed yet: ${found}`, `还不能部署：${found}`)];
  if (problem) return ['ci', explain(problem)];
  if (!reply) return ['', t('is being checked …', '正在检查…')];
  const results = resultsOf(reply);
  if (!results.some(it => it.created)) {
    const versions = joined(results.map(it => t(`version ${it.version}`, `第${it.version}版`)));
    return ['', t(`is deployed already, as ${versions}`, `已经部署过了：${versions}`)];
  }
  return notices
    ? ['ga', t(`can be deployed: ${found}`, `可以部署：${found}`)]
    : ['ma', t('can be deployed', '可以部署')];
}

function Findings({
  files,
  findings,
  file,
  onFile,
}: {
  files: Dropped[];
  findings: Finding[];
  file: Dropped;
  onFile(name: string): void;
}) {
  const marks = useMemo(() => marksOf(findings, files), [findings, files]);
  const choice = useChoice(marks);
  const resourceOf = (it: Mark) => findings[it.number - 1].resource;
  useEffect(() => void (choice.chosen && onFile(resourceOf(choice.chosen))), [choice.chosen]);
  return (
    <>
      {file.isForm ? (
        <Empty title={t('A form of Camunda', 'Camunda 表单')}>
          {t('It is shown at the nodes that link it.', '它会显示在引用它的节点上。')}
        </Empty>
      ) : file.isArchive ? (
        <Empty title={t('A ZIP archive', 'ZIP 压缩包')}>
          {t('The models in it are shown once they are deployed.', '其中的模型在部署后显示。')}
        </Empty>
      ) : (
        <Picture
          xml={file.xml}
          of={file.isDecision ? { isDecision: true } : file}
          marks={marks.filter(it => resourceOf(it) === file.name)}
          {...choice}
        />
      )}
      <Cards marks={marks} label={t('Findings', '检查结果')} {...choice} />
    </>
  );
}

/** The dry run of the files, and the act that deploys them. */
function useDeployment(files: Dropped[], onDone: () => void) {
  const { data: reply, problem } = useLoad(() => deploy(files, true), []);
  const [isBusy, setBusy] = useState(false);
  const created = resultsOf(reply).filter(it => it.created);
  const isReady = created.length > 0 && !isBusy;
  const submit = async () => {
    if (!isReady) return;
    setBusy(true);
    try {
      const results = resultsOf(await deploy(files, false));
      const names = joined(results.map(it => `${it.name ?? it.key} v${it.version}`));
      toast({ words: t(`Deployed: ${names}`, `已部署：${names}`) });
      ownChanges.value++;
      if (!('isForm' in results[0])) go(pathOf(results[0]));
      onDone();
    } catch (error) {
      toastProblem(error);
    }
    setBusy(false);
  };
  useKeys([['mod+Enter', t('deploy', '部署'), submit]]);
  return { reply, problem, created, isReady, submit };
}

export function Draft({ files, shelf, onClose }: { files: Dropped[]; shelf: Deployed[]; onClose(): void }) {
  const { reply, problem, created, isReady, submit } = useDeployment(files, onClose);
  const [name, setName] = useState((files.find(it => !it.isForm) ?? files[0]).name);
  const [against, setAgainst] = useState<number>();
  const file = files.find(it => it.name === name) ?? files[0];
  const deployed = shelf.find(it => isSame(it, { key: '', ...file }));
  const old = useFile(deployed, against);
  const findings = useMemo(() => findingsOf(reply, problem), [reply, problem]);
  const [tone, verdict] = verdictOf(findings, reply, problem);
  const version =
    files.length === 1 && (reply ? created.length === 1 && created[0].version : (deployed?.version ?? 0) + 1);
  const onFile = (to: string) => (setName(to), setAgainst(undefined));
  const tabs = files.map(it => ({
    id: it.name,
    label: it.name,
    badge: findings.filter(one => one.resource === it.name).length,
  }));
  const compare = (it: number) => (
    <button class="btn bare sm" onClick={() => setAgainst(it === against ? undefined : it)}>
      {it === against ? t('Stop comparing', '结束对比') : t('Compare with the new file', '对比新文件')}
    </button>
  );
  return (
    <>
      <div class="verdict" data-tone={tone}>
        <span class={tone}>
          <Icon name={tone === 'ma' ? 'done' : tone ? 'alert' : 'info'} />
        </span>
        <p class="grow" role="status">
          <span class="strong">
            {files.length > 1 ? t(`This set of ${files.length} files`, `${files.length}个文件`) : file.name}
          </span>{' '}
          {verdict}
        </p>
        <button class="btn sm" onClick={onClose}>
          {t('Discard', '放弃')}
        </button>
        <button class="btn sm go" disabled={!isReady} title={isReady ? capOf('mod+Enter') : verdict} onClick={submit}>
          {version ? t(`Deploy as version ${version}`, `部署为第${version}版`) : t('Deploy', '部署')}
        </button>
      </div>
      {files.length > 1 && <Tabs tabs={tabs} at={file.name} onChange={onFile} />}
      {!against && <Findings {...{ files, findings, file, onFile }} />}
      {against && !old.data && <Waiting of={old} />}
      {against && old.data && (
        <Compare
          of={deployed!}
          before={{ label: versionWords(against), xml: old.data }}
          after={{ label: file.name, xml: file.xml }}
        />
      )}
      {deployed && <Versions key={pathOf(deployed)} of={deployed} shown={against} compare={compare} />}
    </>
  );
}
