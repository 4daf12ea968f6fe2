/** download lets the browser save what a URL has. A name that the server gives takes precedence. */
export function download(name: string, url: string) {
  const link = document.createElement("a");
  link.download = name;
  link.href = url;
  link.click();
}

/** save lets the browser download a text or bytes as a file. */
export function save(name: string, content: BlobPart, type: string) {
  const url = URL.createObjectURL(new Blob([content], { type }));
  download(name, url);
  URL.revokeObjectURL(url);
}
