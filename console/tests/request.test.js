// A request on a phone, in Chinese: its attachments, copies and comments, the acts that it offers, and its paper.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { cluster, end, isAccessible, sees, until } from './world.js';

const PHONE = { width: 390, height: 844, language: 'zh-CN' };
const EXPENSE = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:form="https://quorate.dev/form" xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="t">
  <process id="expense" name="报销" isExecutable="true">
    <extensionElements>
      <quorate:policies withdraw="before_first_decision" revokeDays="30"/>
      <form:fields>
        <form:field name="amount" label="金额" type="money" currency="CNY"/>
        <form:field name="bills" label="发票" type="files"/>
      </form:fields>
    </extensionElements>
    <startEvent id="s"/><sequenceFlow id="a" sourceRef="s" targetRef="head"/>
    <userTask id="head" name="主管审批" quorate:assignee="mia"/><sequenceFlow id="b" sourceRef="head" targetRef="tell"/>
    <task id="tell" name="知会"><extensionElements><quorate:copy users="dora, fin" when="passed"/></extensionElements></task>
    <sequenceFlow id="c" sourceRef="tell" targetRef="pay"/>
    <userTask id="pay" name="付款" quorate:assignee="fin"/><sequenceFlow id="d" sourceRef="pay" targetRef="e"/><endEvent id="e"/>
  </process></definitions>`;

/** One page with a red square, a black scan, a Chinese word in a font that the file lacks, and a script. */
const PDF = `%PDF-1.4
1 0 obj <</Type/Catalog/Pages 2 0 R/OpenAction<</S/JavaScript/JS(app.alert(1))>>>> endobj
2 0 obj <</Type/Pages/Kids[3 0 R]/Count 1>> endobj
3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 200 200]/Contents 4 0 R/Resources<</XObject<</I 8 0 R>>/Font<</F 5 0 R>>>>>> endobj
4 0 obj <</Length 96>> stream
BT /F 60 Tf 40 30 Td <53D17968> Tj ET 1 0 0 rg 0 100 100 100 re f 100 0 0 100 100 100 cm /I Do
endstream endobj
5 0 obj <</Type/Font/Subtype/Type0/BaseFont/STSong-Light/Encoding/UniGB-UCS2-H/DescendantFonts[6 0 R]>> endobj
6 0 obj <</Type/Font/Subtype/CIDFontType0/BaseFont/STSong-Light/FontDescriptor 7 0 R
/CIDSystemInfo<</Registry(Adobe)/Ordering(GB1)/Supplement 2>>>> endobj
7 0 obj <</Type/FontDescriptor/FontName/STSong-Light/Flags 6>> endobj
8 0 obj <</Subtype/Image/Width 8/Height 8/BitsPerComponent 1/ColorSpace/DeviceGray/Length 10
/Filter[/ASCIIHexDecode/CCITTFaxDecode]/DecodeParms[null<</K -1/Columns 8/Rows 8/BlackIs1 true>>]>> stream
FF001001>
endstream endobj
trailer <</Root 1 0 R>>`;
const SVG = '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9" onload="alert(1)"/>';

let server;
before(async () => {
  [server] = await cluster(1);
  const names = { ines: '林一诺', mia: '苗雅', dora: '董岚', fin: '方芬', shan: '单田' };
  await server.post('/v1/directory', { people: Object.entries(names).map(([id, name]) => ({ id, name })) });
  await server.deploy(EXPENSE);
});
after(end);

const button = (within, name) => within.getByRole('button', { name, exact: true });
const standing = async key => (await server.get(`/v1/instances/${key}`)).standing;

test('pictures and PDF are shown, and a file that only has their name is not', async t => {
  const page = await server.open(t, '/start/expense', { user: 'ines', ...PHONE });
  page.on('dialog', () => assert.fail('a script of an attachment has run'));
  await sees(page.getByRole('complementary'), '抄送董岚、方芬');
  const files = {
    '照片.png': await page.screenshot(),
    '发票.pdf': PDF,
    '假的.png': SVG,
    '图.svg': `${SVG} `,
    '页.pdf': '<html>',
  };
  await page
    .getByLabel('发票')
    .setInputFiles(
      Object.entries(files).map(([name, it]) => ({ name, mimeType: 'text/html', buffer: Buffer.from(it) })),
    );
  const link = name => page.getByRole('link', { name });
  await link('页.pdf').waitFor();
  await sees(page, '已保存草稿');
  await button(page, '提交').tap();
  await page.waitForURL(/instances/);
  for (const name of ['照片.png', '发票.pdf'])
    await until(`a thumbnail of ${name}`, () =>
      link(name)
        .locator('img')
        .evaluate(it => it.naturalWidth),
    );

  await link('照片.png').tap();
  const viewer = page.getByRole('dialog');
  await until('the picture', () => viewer.getByAltText('照片.png').evaluate(it => it.naturalWidth === 390));
  await button(viewer, '下一个文件').tap();
  const colours = await viewer.locator('canvas').evaluate(it => {
    const { data } = it.getContext('2d').getImageData(0, 0, it.width, it.height);
    const scan = it.width * 4 * 9 - 40;
    return [
      String(data.slice(0, 3)),
      String(data.slice(scan, scan + 3)),
      data.slice(data.length * 0.6).some(value => value < 50),
    ];
  });
  assert.deepEqual(colours, ['255,0,0', '0,0,0', true], 'the square, the scan and the word are drawn');
  await isAccessible(page);
  for (const name of ['假的.png', '页.pdf']) {
    await button(viewer, '下一个文件').tap();
    await sees(viewer.getByRole('region', { name }), '无法预览这个文件');
  }
  await button(viewer, '关闭').tap();
  const [download] = await Promise.all([page.waitForEvent('download'), link('图.svg').tap()]);
  assert.equal(download.suggestedFilename(), '图.svg');
});

test('a mention sends a copy, only allowed acts are offered, and the paper has the amount in capitals', async t => {
  const start = { definition_key: 'expense', initiator: 'ines', variables: { amount: 10203.05 } };
  const { instance_key: key } = await server.post('/v1/instances', start);
  const approve = async user =>
    server.post(`/v1/tasks/${(await standing(key)).current_nodes[0].key}/complete`, {
      decision: 'approve',
      operator: { user },
    });
  const page = await server.open(t, `/instances/${key}?tab=comments`, { user: 'ines', ...PHONE });
  await button(page, '撤回…').waitFor();
  await page.getByRole('textbox', { name: '留言' }).pressSequentially('a@b.cn 请 @');
  await page.keyboard.type('shant');
  await page.getByRole('option', { name: '单田' }).tap();
  await page.keyboard.type('看看');
  await button(page, '发送').tap();
  await sees(page.locator('.talk .time'), 'a@b.cn 请 @单田 看看');
  await sees(page, '已通知单田');
  assert.equal((await server.get('/v1/copies?user=shan')).copies[0].instance_key, key);

  await approve('mia');
  await button(page, '撤回…').waitFor({ state: 'detached' });
  await button(page, '进度').tap();
  await sees(page, '抄送给董岚、方芬');
  await approve('fin');
  await sees(page.locator('header'), '已通过');
  await button(page, '操作记录').tap();
  await sees(page, '同意，付款');
  assert(await page.getByRole('region', { name: '操作记录' }).evaluate(it => it.scrollWidth <= it.clientWidth));
  await page.emulateMedia({ media: 'print' });
  await sees(page, '大写：人民币壹万零贰佰零叁元零伍分');
  await page.emulateMedia({ media: 'screen' });

  await button(page, '更多').tap();
  await page.getByRole('menuitem', { name: '撤销…' }).tap();
  await page.getByLabel('原因').fill('重复报销');
  await button(page.getByRole('dialog'), '撤销').tap();
  await sees(page.locator('header'), '已撤销');
});
