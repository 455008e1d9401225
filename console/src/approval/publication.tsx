// Leads from an approval that is about a publication to what that publication changes.

import type { Variables } from '../api/client';
import { Note } from '../kit/parts';
import { t } from '../words';

/** Every process that decides about a publication starts with these variables. */
export function AboutPublication({ variables: { definition_key, draft_version } }: { variables: Variables }) {
  if (typeof definition_key !== 'string' || draft_version == null) return null;
  return (
    <Note tone="az" icon="flow">
      <a class="az" href={`/designer/${encodeURIComponent(definition_key)}/publish`}>
        {t('See the changes on the cards, and try them', '在卡片上查看改动，并试运行')}
      </a>
    </Note>
  );
}
