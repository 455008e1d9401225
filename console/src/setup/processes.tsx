// The last step of the guide: the way to the designer's templates, and the right to start what is published.

import { change, get, type Schema } from '../api/client';
import { useLoad } from '../api/live';
import { session } from '../api/session';
import { inLanguage, TEMPLATES } from '../designer/templates/all';
import { OWN_CHANGES } from '../kit/asking';
import { toastProblem } from '../kit/dialog';
import { Note } from '../kit/parts';
import { isChinese, joined, t } from '../words';

function processOf(template: string) {
  const xml = inLanguage(TEMPLATES[template]['.bpmn'], isChinese);
  const process = new DOMParser().parseFromString(xml, 'text/xml').querySelector('process')!;
  return { name: process.getAttribute('name'), about: process.querySelector(':scope > documentation')?.textContent };
}

export function Processes({ published }: { published: Schema['Definition'][] }) {
  const names = joined(published.map(it => it.name ?? it.key));
  return (
    <>
      <p class="q">
        {t(
          'Pick a template, check who approves, and publish it. You can change it in the designer at any time.',
          '选一个模板，确认审批人后发布即可，以后随时可以在流程设计中修改。',
        )}
      </p>
      <div class="offers">
        {Object.keys(TEMPLATES).map(template => {
          const { name, about } = processOf(template);
          return (
            <a class="pick" href={`/designer?template=${template}`}>
              <b>{name}</b>
              <span class="q">{about}</span>
            </a>
          );
        })}
      </div>
      {session.value.rights && <RightToStart />}
      {names && (
        <Note tone="az" icon="check">
          {t(`Published: ${names}. `, `已发布：${names}。`)}
          <a href="/start">{t('Start a request', '发起申请')}</a>
        </Note>
      )}
    </>
  );
}

/** The first administrator gets this role made. A server that was set up in another way may lack it. */
function RightToStart() {
  const roles = useLoad(() => get('/v1/roles'), [], OWN_CHANGES).data?.roles;
  if (!roles) return null;
  if (roles.some(it => it.groups?.includes('*') && it.rights?.includes('start')))
    return (
      <Note icon="people">
        {t(
          'Everybody can start a published process, unless it names who may.',
          '流程发布后所有人都可以发起；如果流程限定了发起人，则只有他们可以发起。',
        )}
      </Note>
    );
  const give = () => {
    let name = 'everybody';
    for (let number = 2; roles.some(it => it.name === name); number++) name = `everybody-${number}`;
    change('put', '/v1/roles/{name}', { name, rights: ['start'], groups: ['*'] }).catch(toastProblem);
  };
  return (
    <Note tone="ga">
      <p>{t('Only people with a role for it can start a process.', '目前只有被授予相应角色的人才能发起流程。')}</p>
      <button class="btn" onClick={give}>
        {t('Let everybody start the processes that name them', '允许所有人发起对其开放的流程')}
      </button>
    </Note>
  );
}
