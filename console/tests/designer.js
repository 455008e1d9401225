// What the tests of the designer share.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './world.js';

export const TEMPLATES = join(ROOT, 'console/src/designer/templates');

/** A file of the templates, in one language. */
export const templateFile = (name, language = 'en') =>
  readFileSync(join(TEMPLATES, name), 'utf8').replace(/«(.*?)\|(.*?)»/g, language === 'en' ? '$1' : '$2');

/** The files of the purchase template. Its key is `purchase-contract`. */
export const purchaseFiles = language =>
  ['purchase.bpmn', 'limit.dmn', 'admission.bpmn'].map(name => ({ name, content: templateFile(name, language) }));

/** Makes a draft from files, or from the text of one. It replaces a draft of this key. */
export async function makeDraft(server, key, files, { cases = [], user = 'dora' } = {}) {
  const { draft } = await server.post(`/v1/drafts/${key}/visit`, { user, leaves: true });
  return server.call('PUT', `/v1/drafts/${key}`, {
    user,
    name: key,
    expected_version: draft.version,
    base_version: draft.deployed_version,
    files: typeof files === 'string' ? [{ name: `${key}.bpmn`, content: files }] : files,
    cases,
  });
}

/** The file of the process as the server has it, once the page has saved everything. */
export async function savedFile(server, page, key) {
  await page.locator('[data-saving=saved]').waitFor({ state: 'attached' });
  return (await server.get(`/v1/drafts/${key}`)).files[0].content;
}
