// Builds the console into dist/, from where the build of the program packs it.
// `node build.js PORT SERVER` serves it instead, built anew for each page, with the API of a running server.

import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { basename, extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { build } from 'esbuild';

/** What a browser must load before it shows the first page, compressed. */
const FIRST_LOAD_BYTES_MAX = 60_000;

process.chdir(fileURLToPath(new URL('.', import.meta.url)));

/** All files by name, and the names of those that the first page needs. */
async function bundle() {
  const { outputFiles, metafile } = await build({
    entryPoints: ['src/main.tsx', 'src/style/console.css', 'src/icon.svg'],
    absWorkingDir: process.cwd(),
    entryNames: '[name]-[hash]',
    loader: { '.svg': 'copy', '.bpmn': 'text', '.dmn': 'text' },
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
  for (const old of readdirSync('dist')) if (old !== '.gitignore') rmSync(`dist/${old}`);
  // The page comes last, because make takes it for the end of the build.
  for (const [name, content] of files) {
    writeFileSync(`dist/${name}.gz`, gzipSync(content, { level: 9 }));
    writeFileSync(`dist/${name}.br`, brotliCompressSync(content));
    writeFileSync(`dist/${name}`, content);
  }
}

function serve(port, server) {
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
    const name = asked.url.startsWith('/assets/') ? basename(asked.url) : 'index.html';
    if (name === 'index.html') built = await bundle().catch(() => built);
    answer.writeHead(200, { 'content-type': types[extname(name)] ?? 'text/plain' }).end(built?.files.get(name));
  }).listen(port, '127.0.0.1', () => console.log(`console: http://127.0.0.1:${port}/`));
}

const [port, server = 'http://127.0.0.1:7400'] = process.argv.slice(2);
if (port) serve(port, server);
else write(await bundle());
