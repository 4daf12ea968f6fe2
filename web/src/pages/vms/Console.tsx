import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Schema } from "../../api/client";
import { t } from "../../text";
import { Button } from "../../ui/Button";
import { ProblemNotice } from "../../ui/Notice";

type State = Schema["ConsoleMessage"] & { closed?: boolean };

/** Console connects to the WebSocket at a path: a VM's console, or a node's shell. */
export default function Console({ path }: { path: string }) {
  const screen = useRef<HTMLDivElement>(null);
  const [attempt, setAttempt] = useState(0);
  const [state, setState] = useState<State>({});

  useEffect(() => {
    setState({});
    const { terminal, close } = openTerminal(screen.current!);
    const disconnect = connect(terminal, path, (change) => setState((old) => ({ ...old, ...change })));
    return () => {
      disconnect();
      close();
    };
  }, [path, attempt]);

  return (
    <>
      <div class="toolbar">
        <span class="muted" role="status">
          {t.console[state.closed ? "closed" : (state.mode ?? "connecting")]} {t.console.leave}
        </span>
        <Button onClick={() => setAttempt(attempt + 1)}>{t.console.reconnect}</Button>
      </div>
      <ProblemNotice problem={state.error} />
      <div class="console">
        <div ref={screen} />
      </div>
    </>
  );
}

function openTerminal(element: HTMLElement) {
  const { fontFamily, color, backgroundColor } = getComputedStyle(element);
  const terminal = new Terminal({
    fontFamily,
    fontSize: 13,
    theme: { foreground: color, background: backgroundColor },
    screenReaderMode: true,
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  // The browser handles Shift+Tab, so that the terminal does not trap the focus.
  terminal.attachCustomKeyEventHandler((event) => !(event.key === "Tab" && event.shiftKey));
  withoutStyleElements(() => terminal.open(element));
  terminal.focus();
  fit.fit();
  const observer = new ResizeObserver(() => fit.fit());
  observer.observe(element);

  function close() {
    observer.disconnect();
    terminal.dispose();
    document.adoptedStyleSheets = [];
  }
  return { terminal, close };
}

/** connect joins a terminal to a console, and returns a function that disconnects it. */
function connect(terminal: Terminal, path: string, report: (change: State) => void) {
  const origin = location.origin.replace(/^http/, "ws");
  const socket = new WebSocket(`${origin}${path}?cols=${terminal.cols}&rows=${terminal.rows}`);
  socket.binaryType = "arraybuffer";
  socket.onclose = () => report({ closed: true });
  socket.onmessage = ({ data }) => {
    if (typeof data === "string") report(JSON.parse(data));
    else terminal.write(new Uint8Array(data));
  };
  const send = (data: string | Uint8Array) => socket.readyState === WebSocket.OPEN && socket.send(data);
  terminal.onData((text) => send(new TextEncoder().encode(text)));
  terminal.onResize(({ cols, rows }) => send(JSON.stringify({ cols, rows })));
  return () => {
    socket.onclose = null;
    socket.close();
  };
}

/**
 * withoutStyleElements lets xterm.js work under our Content-Security-Policy, which forbids its
 * <style> elements. It gets substitutes that pass their text to constructed style sheets.
 */
function withoutStyleElements(run: () => void) {
  const original = document.createElement;
  document.createElement = (tag: string) =>
    tag === "style" ? styleSubstitute() : original.call(document, tag);
  try {
    run();
  } finally {
    document.createElement = original;
  }
}

function styleSubstitute(): HTMLElement {
  const sheet = new CSSStyleSheet();
  document.adoptedStyleSheets.push(sheet);
  return Object.defineProperty(document.createElement("template"), "textContent", {
    set: (css: string) => sheet.replaceSync(css),
  });
}
