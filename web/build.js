// Builds the page into dist/, which the server embeds. With --development, the build includes the
// style guide and goes to .cache/development/. With --watch, it is repeated after every change.
// With --check, it writes nothing, and fails unless dist/ matches the source.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { brotliCompressSync, brotliDecompressSync, gunzipSync, gzipSync } from "node:zlib";
import * as esbuild from "esbuild";

const development = process.argv.includes("--development");
const dir = development ? ".cache/development" : "dist";
const budget = 150_000; // gzipped bytes that a browser loads for the first page
const largestFile = 400_000; // bytes; dist/ is part of the repository

const context = await esbuild.context({
  entryPoints: ["src/main.tsx", "src/style.css", "src/manual.ts", "src/manual.css"],
  outdir: join(dir, "assets"),
  entryNames: "[name]-[hash]",
  loader: { ".svg": "file", ".woff2": "file" },
  define: { DEVELOPMENT: String(development) },
  target: ["chrome123", "firefox128", "safari17.5"],
  format: "esm",
  bundle: true,
  splitting: true,
  minify: !development,
  sourcemap: development && "inline",
  metafile: true,
  write: false,
  plugins: [{ name: "site", setup: (build) => build.onEnd(writeSite) }],
});
if (process.argv.includes("--watch")) await context.watch();
else await context.rebuild().finally(context.dispose);

function writeSite({ errors, outputFiles, metafile: { outputs } = {} }) {
  if (errors.length > 0) return;
  const files = new Map(outputFiles.map((file) => [relative(".", file.path), Buffer.from(file.contents)]));

  const withImports = (path) => [
    path,
    ...outputs[path].imports.filter((i) => i.kind !== "dynamic-import").flatMap((i) => withImports(i.path)),
  ];
  const entries = Object.keys(outputs).filter((path) => /^(main|style)-/.test(basename(path)));
  const initial = [...new Set(entries.flatMap(withImports))];
  const html = readFileSync("src/index.html", "utf8").replace(
    "<!-- assets -->",
    initial.map(tag).join("\n    "),
  );
  files.set(join(dir, "index.html"), Buffer.from(html));
  files.set(join(dir, "licenses.txt"), Buffer.from(licenses()));
  update(files);
  if (development) return;

  for (const [path, { length }] of files)
    if (length > largestFile) throw new Error(`${path} has ${length} bytes, limit is ${largestFile}`);

  const size = initial.reduce((n, path) => n + gzipSync(files.get(path)).length, gzipSync(html).length);
  if (size > budget) throw new Error(`the first page loads ${size} bytes, limit is ${budget}`);
  console.log(`web: the first page loads ${size} bytes with gzip, limit is ${budget}`);
}

/**
 * update makes the directory hold exactly the given files and their compressed copies. It compares
 * copies by their contents, because versions of Node.js compress differently.
 */
function update(files) {
  const wanted = new Map([...files].flatMap(([path, contents]) => copiesOf(path, contents)));
  const present = existsSync(dir) ? filesIn(dir) : [];
  const extra = present.filter((path) => !wanted.has(path));
  const stale = [...wanted].filter(([path, copy]) => !holds(path, copy));
  const wrong = [...extra, ...stale.map(([path]) => path)];
  if (process.argv.includes("--check") && wrong.length > 0)
    throw new Error(`web/dist does not match its source (${wrong.join(", ")}); run "make web"`);

  mkdirSync(join(dir, "assets"), { recursive: true });
  for (const path of extra) rmSync(path);
  for (const [path, { contents, encode }] of stale) writeFileSync(path, encode(contents));
}

function copiesOf(path, contents) {
  const plain = [path, { contents, encode: Buffer.from, decode: Buffer.from }];
  if (development || path.endsWith(".woff2")) return [plain];
  return [
    plain,
    [`${path}.gz`, { contents, encode: gzipSync, decode: gunzipSync }],
    [`${path}.br`, { contents, encode: brotliCompressSync, decode: brotliDecompressSync }],
  ];
}

function holds(path, { contents, decode }) {
  try {
    return decode(readFileSync(path)).equals(contents);
  } catch {
    return false; // The file is missing or damaged.
  }
}

function filesIn(path) {
  return readdirSync(path, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesIn(join(path, entry.name)) : join(path, entry.name),
  );
}

function tag(path) {
  const name = basename(path);
  const url = `/assets/${name}`;
  if (name.startsWith("main-")) return `<script type="module" src="${url}"></script>`;
  if (name.endsWith(".js")) return `<link rel="modulepreload" href="${url}" />`;
  if (name.endsWith(".css")) return `<link rel="stylesheet" href="${url}" />`;
  if (name.endsWith(".svg")) return `<link rel="icon" href="${url}" />`;
  return `<link rel="preload" as="font" href="${url}" crossorigin />`;
}

/** licenses returns the license texts of the packages that the page contains. */
function licenses() {
  const { packages } = JSON.parse(readFileSync("package-lock.json", "utf8"));
  return Object.keys(packages)
    .filter((path) => path && !packages[path].dev)
    .map((path) => {
      const file = readdirSync(path).find((name) => /^license/i.test(name));
      return `${path.replace("node_modules/", "# ")}\n\n${readFileSync(join(path, file), "utf8")}`;
    })
    .join("\n\n");
}
