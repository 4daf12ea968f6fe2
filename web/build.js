// Builds the page into dist/, which the server embeds. With --development, the build includes the
// style guide and goes to .cache/development/. With --watch, it is repeated after every change.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { brotliCompressSync, gzipSync } from "node:zlib";
import * as esbuild from "esbuild";

const development = process.argv.includes("--development");
const dir = development ? ".cache/development" : "dist";
const budget = 150_000; // gzipped bytes that a browser loads for the first page

const context = await esbuild.context({
  entryPoints: ["src/main.tsx", "src/style.css"],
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
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(join(dir, "assets"), { recursive: true });
  for (const file of outputFiles) write(file.path, file.contents);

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
  write(join(dir, "index.html"), html);
  write(join(dir, "licenses.txt"), licenses());
  if (development) return;

  const size = initial.reduce((n, path) => n + gzipSync(readFileSync(path)).length, gzipSync(html).length);
  if (size > budget) throw new Error(`the first page loads ${size} bytes, limit is ${budget}`);
  console.log(`web: the first page loads ${size} bytes with gzip, limit is ${budget}`);
}

function write(path, contents) {
  writeFileSync(path, contents);
  if (development || path.endsWith(".woff2")) return;
  writeFileSync(`${path}.gz`, gzipSync(contents));
  writeFileSync(`${path}.br`, brotliCompressSync(contents));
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
