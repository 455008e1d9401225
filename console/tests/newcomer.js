// What the tests of a new company share: the pages of signing in, and the check that a page is in Chinese.

import assert from 'node:assert/strict';

export const DESK = { language: 'zh-CN', timezoneId: 'Asia/Shanghai' };
export const PHONE = { ...DESK, width: 390, height: 780 };

export const click = (within, name) => within.getByRole('button', { name, exact: true }).click();

export async function choosePassword(page, password, again = password) {
  await page.getByLabel('新密码').fill(password);
  await page.getByLabel('再输入一次').fill(again);
  await page.keyboard.press('Enter');
}

export async function signIn(page, name, password) {
  await page.getByLabel('用户名').fill(name);
  await page.getByLabel('密码').fill(password);
  await click(page, '登录');
}

/** Names of products, formats, keys and time zones, request numbers, and the button for the other language. */
const NAMES = /Quorate|Excel|xlsx|CSV|JSON|BPMN|Ctrl|Esc|English|UTC|[A-Z]{2}-\d{6}-\d+|[A-Z]\w+(\/[\w+-]+)+/g;

/** Fails if the page shows an English word, has one in a hint or for a screen reader, or is wider than its window. */
export async function isChinese(page) {
  const [text, isTooWide] = await page.evaluate(() => {
    const shown = [...document.body.querySelectorAll('*')].filter(it => it.checkVisibility());
    const hints = shown.flatMap(it => [it.value ? '' : it.placeholder, it.getAttribute('aria-label'), it.title]);
    return [[document.title, document.body.innerText, ...hints].join('\n'), document.body.scrollWidth > innerWidth];
  });
  assert.deepEqual(text.replace(NAMES, '').match(/.*[a-z]{2}.*/gi), null, page.url());
  assert(!isTooWide, page.url());
}
