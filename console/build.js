// Builds the console into dist/, from where the build of the program packs it.
// `node build.js PORT SERVER` serves it instead, built anew for each page, with the API of a running server.
// With `--watch`, as under `make console`, open pages load again when a file of src/ changes.

import { mkdirSync, readdirSync, readFileSync, rmSync, watch, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { basename, extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';
import { build } from 'esbuild';

/** What a browser must load before it shows the first page, compressed. */
const FIRST_LOAD_BYTES_MAX = 60_000;
/** The best compression of a larger file would take seconds. */
const SLOW_BYTES = 300_000;
const QUICK = { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } };

process.chdir(fileURLToPath(new URL('.', import.meta.url)));

const PDF = 'node_modules/pdfjs-dist';
const PDF_VERSION = JSON.parse(readFileSync(`${PDF}/package.json`)).version;

/** PDF.js loads its decoders of scans by name. A browser keeps a file for ever, so that name gets the version. */
const withVersion = text => text.replaceAll('_nowasm_fallback.js', `-${PDF_VERSION}.js`);
const decoders = ['jbig2', 'openjpeg'].map(it => `${it}_nowasm_fallback.js`);

/** `import address from 'pdfjs-dist/….mjs?address'` copies a script that is built already, with an ending that the program serves. */
const addresses = {
  name: 'addresses',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /\.mjs\?address$/ }, ({ path }) => ({
      path: basename(path).replace(/\.mjs\?address$/, '.js'),
      namespace: 'address',
      pluginData: `node_modules/${path.replace('?address', '')}`,
    }));
    onLoad({ filter: /./, namespace: 'address' }, it => ({
      contents: withVersion(readFileSync(it.pluginData, 'utf8')),
      loader: 'file',
    }));
  },
};

/** All files by name, and the names of those that the first page needs. */
async function bundle() {
  const { outputFiles, metafile } = await build({
    entryPoints: ['src/main.tsx', 'src/style/console.css', 'src/icon.svg'],
    absWorkingDir: process.cwd(),
    entryNames: '[name]-[hash]',
    loader: { '.svg': 'copy', '.bpmn': 'text', '.dmn': 'text', '.bcmap': 'binary' },
    plugins: [addresses],
    outdir: 'dist',
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    charset: 'utf8',
    target: ['chrome114', 'firefox125', 'safari17'],
    metafile: true,
    write: false,
  });
  const files = new Map(outputFiles.map(it => [basename(it.path), it.contents]));
  for (const it of decoders) files.set(withVersion(it), readFileSync(`${PDF}/wasm/${it}`));
  const [script, style, icon] = ['main-', 'console-', 'icon-'].map(start =>
    [...files.keys()].find(it => it.startsWith(start)),
  );
  const parts = metafile.outputs[`dist/${script}`].imports
    .filter(it => it.kind === 'import-statement')
    .map(it => basename(it.path));
  const head = [
    `<link rel="icon" href="/assets/${icon}">`,
    `<link rel="stylesheet" href="/assets/${style}">`,
    `<script type="module" src="/assets/${script}"></script>`,
    ...parts.map(it => `<link rel="modulepreload" href="/assets/${it}">`),
  ];
  files.set('index.html', readFileSync('src/index.html', 'utf8').replace('</head>', `${head.join('')}</head>`));
  return { files, first: ['index.html', script, style, icon, ...parts] };
}

function write({ files, first }) {
  const bytes = first.reduce((sum, name) => sum + gzipSync(files.get(name), { level: 9 }).length, 0);
  console.log(`console: the first load has ${bytes} bytes with gzip`);
  if (bytes > FIRST_LOAD_BYTES_MAX) throw new Error(`at most ${FIRST_LOAD_BYTES_MAX} bytes are allowed`);
  mkdirSync('dist', { recursive: true });
  for (const old of readdirSync('dist')) if (old !== '.gitignore') rmSync(`dist/${old}`);
  // The page comes last, because make takes it for the end of the build.
  for (const [name, content] of files) {
    writeFileSync(`dist/${name}.gz`, gzipSync(content, { level: 9 }));
    writeFileSync(`dist/${name}.br`, brotliCompressSync(content, content.length > SLOW_BYTES ? QUICK : {}));
    writeFileSync(`dist/${name}`, content);
  }
}

/** Calls `changed` after each change below src/. */
function watchSources(changed) {
  let timer;
  // An editor saves a file in several steps.
  watch('src', { recursive: true }, () => {
    clearTimeout(timer);
    timer = setTimeout(changed, 50);
  });
}

function serve(port, server, watches) {
  if (!/^http:\/\/(127(\.\d+){3}|localhost|\[::1\])(:\d+)?\/?$/.test(server))
    throw new Error(`${server} is not a node on loopback, such as http://127.0.0.1:7400`);
  const reload = '<script>new EventSource("/reload").onmessage = () => location.reload()</script>';
  const pages = new Set();
  if (watches) watchSources(() => pages.forEach(it => it.write('data: changed\n\n')));
  const types = { '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml', '.html': 'text/html' };
  let built;
  createServer(async (asked, answer) => {
    if (/^\/(v1|auth)\//.test(asked.url)) {
      const passed = request(new URL(asked.url, server), { method: asked.method, headers: asked.headers }, reply =>
        reply.on('error', () => answer.destroy()).pipe(answer.writeHead(reply.statusCode, reply.headers)),
      );
      answer.on('close', () => passed.destroy());
      return asked.pipe(passed.on('error', () => answer.destroy()));
    }
    if (watches && asked.url === '/reload') {
      pages.add(answer.on('close', () => pages.delete(answer)));
      return answer.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
    }
    const name = asked.url.startsWith('/assets/') ? basename(asked.url) : 'index.html';
    // esbuild prints what is wrong, and the last good pages stay.
    if (name === 'index.html') built = await bundle().catch(() => built);
    answer.writeHead(200, { 'content-type': types[extname(name)] ?? 'text/plain' });
    const content = built?.files.get(name) ?? '';
    answer.end(watches && name === 'index.html' ? content + reload : content);
  }).listen(port, '127.0.0.1', () => console.log(`console: http://127.0.0.1:${port}/`));
}

const words = process.argv.slice(2);
const [port, server = 'http://127.0.0.1:7400'] = words.filter(it => it !== '--watch');
if (port) serve(port, server, words.includes('--watch'));
else write(await bundle());
