package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/term"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/model"
)

// prompter asks the user for missing values, secrets and confirmations.
type prompter struct {
	in          io.Reader
	out         io.Writer
	interactive bool // questions are allowed
	assumeYes   bool // --yes
	// structured is set if only the format of the output keeps questions from being allowed.
	structured bool
	// stdout tells whether a person reads that output.
	stdout io.Writer

	answerTimeout time.Duration // pipedAnswerTimeout, shorter in tests
	stdinClosed   bool          // standard input has no more answers
	mark          []byte        // the byte order mark of standard input, if that is in UTF-16
}

// question asks for the value of a flag that was not given.
type question struct {
	flag   string // without the dashes
	prompt string
	value  *string
	// fallback is used if there is no answer.
	fallback string
	// optional questions may be answered with an empty line.
	optional bool
	// missing replaces the error that says that the flag is required.
	missing string
}

// ask asks for the values that are still empty. If nobody can answer, a required
// value is an error that names its flag.
func (p *prompter) ask(questions ...question) error {
	for _, q := range questions {
		for *q.value == "" {
			required := q.fallback == "" && !q.optional
			answer, err := "", errNoAnswer
			if p.interactive {
				answer, err = p.readLine(q.text())
			}
			switch {
			case err != nil && !errors.Is(err, errNoAnswer):
				return err
			case err != nil && required:
				return usagef("%s", cmp.Or(q.missing, "--"+q.flag+" is required"))
			case answer == "":
				answer = q.fallback
			}
			*q.value = answer
			if !required {
				break
			}
		}
	}
	return nil
}

func (q question) text() string {
	switch {
	case q.fallback != "":
		return fmt.Sprintf("%s (default %s): ", q.prompt, q.fallback)
	case q.optional:
		return q.prompt + " (optional): "
	default:
		return q.prompt + ": "
	}
}

// piped reports whether standard input is a pipe or a file.
func (p *prompter) piped() bool {
	f, isFile := p.in.(*os.File)
	return isFile && !term.IsTerminal(int(f.Fd()))
}

// attended reports whether a person answers. A script cannot answer questions that depend on
// what the server finds.
func (p *prompter) attended() bool { return p.interactive && !p.piped() }

// choose offers the values of a setting, and returns "" if the user picks none.
func (p *prompter) choose(c types.HostChoice) (string, error) {
	if len(c.Values) == 0 {
		return "", nil
	}
	fmt.Fprintf(p.out, "%s: %s\n", c.Key, c.Help)
	p.listValues(c.Values)
	q := question{prompt: "Number or name", optional: !c.Required}
	if c.List {
		q.prompt = "Numbers or names, comma separated"
	}
	if c.Required && len(c.Values) == 1 {
		q.fallback = "1"
	}
	for {
		answer, err := p.readLine(q.text())
		if answer = cmp.Or(answer, q.fallback); errors.Is(err, errNoAnswer) || err == nil && answer == "" && q.optional {
			return "", nil
		} else if err != nil {
			return "", err
		}
		if value := pickValues(c, answer); value != "" {
			return value, nil
		}
		p.refuseChoice(answer, c.Values)
	}
}

// pick offers some values, of which the first is the default.
func (p *prompter) pick(heading string, values []string) (string, error) {
	fmt.Fprintln(p.out, heading)
	p.listValues(values)
	for {
		answer, err := p.readLine(question{prompt: "Number", fallback: "1"}.text())
		if err != nil {
			return "", err
		}
		if value := pickValues(types.HostChoice{Values: values}, cmp.Or(answer, "1")); value != "" {
			return value, nil
		}
		p.refuseChoice(answer, values)
	}
}

func (p *prompter) refuseChoice(answer string, values []string) {
	fmt.Fprintf(p.out, "%q is not in the list. Type a name from it, or a number from 1 to %d.\n", model.Clip(answer), len(values))
}

func (p *prompter) listValues(values []string) {
	for i, value := range values {
		fmt.Fprintf(p.out, "  %d) %s\n", i+1, oneLine(value))
	}
}

// pickValues returns the values that an answer names, or "" if it names one that is not offered.
func pickValues(c types.HostChoice, answer string) string {
	picked := []string{answer}
	if c.List {
		picked = splitList(answer)
	}
	for i, word := range picked {
		if n, err := input.Count(word); err == nil && n >= 1 && n <= int64(len(c.Values)) {
			picked[i] = c.Values[n-1]
		} else if value := input.Find(c.Values, word, strings.Clone); value != nil {
			picked[i] = *value
		} else {
			return ""
		}
	}
	return strings.Join(picked, ";")
}

// yesNo asks until the answer is y, yes, n or no.
func (p *prompter) yesNo(prompt, again string) (bool, error) {
	for {
		answer, err := p.readLine(prompt)
		if err != nil {
			return false, err
		}
		switch strings.ToLower(answer) {
		case "y", "yes":
			return true, nil
		case "n", "no":
			return false, nil
		}
		prompt = again
	}
}

var errNoAnswer = errors.New("there is no answer on standard input")

// pipedAnswerTimeout is how long a script may take to write an answer. Without it,
// a command would hang if its standard input is a pipe that nobody writes to.
const pipedAnswerTimeout = 5 * time.Second

// readLine asks a question and returns the answer. Without a terminal it does not
// ask, but it accepts an answer that a script has piped in.
func (p *prompter) readLine(prompt string) (string, error) {
	return p.readLineUntil(prompt, time.After(p.answerTimeout))
}

// readLineUntil is like readLine. The timeout applies only to piped input, and may be nil.
func (p *prompter) readLineUntil(prompt string, timeout <-chan time.Time) (string, error) {
	if p.stdinClosed {
		return "", errNoAnswer
	}
	if !p.piped() {
		fmt.Fprint(p.out, prompt)
		answer, err := p.scanLine()
		if errors.Is(err, errNoAnswer) {
			fmt.Fprintln(p.out) // the user ended the input instead of the line
		}
		return answer, err
	}
	type result struct {
		answer string
		err    error
	}
	piped := make(chan result, 1)
	go func() {
		answer, err := p.scanLine()
		piped <- result{answer, err}
	}()
	select {
	case r := <-piped:
		return r.answer, r.err
	case <-timeout:
		fmt.Fprintf(p.out, "No input after %s; using the defaults.\n", p.answerTimeout)
		p.stdinClosed = true // the goroutine is still reading
		return "", errNoAnswer
	}
}

// scanLine reads a line from standard input. It reads byte by byte and leaves the
// rest for the next reader.
func (p *prompter) scanLine() (string, error) {
	line := slices.Clone(p.mark)
	var b [1]byte
	for !p.isComplete(line) {
		n, err := p.in.Read(b[:])
		if line = append(line, b[:n]...); len(line) > 64<<10 {
			return "", errors.New("the answer is longer than 64 KiB")
		}
		if _, isMark := utf16Newlines[string(line)]; isMark {
			p.mark = slices.Clone(line)
		}
		switch {
		case n == 1 || err == nil:
		case errors.Is(err, io.EOF):
			answer, err := decodeAnswer(line)
			if err == nil && answer == "" {
				err = errNoAnswer
			}
			return answer, err
		default:
			return "", fmt.Errorf("read the answer: %w", err)
		}
	}
	return decodeAnswer(line)
}

// utf16Newlines has the end of a line for each byte order mark.
var utf16Newlines = map[string]string{"\xff\xfe": "\n\x00", "\xfe\xff": "\x00\n"}

func (p *prompter) isComplete(line []byte) bool {
	newline := cmp.Or(utf16Newlines[string(p.mark)], "\n")
	return len(line)%len(newline) == 0 && bytes.HasSuffix(line, []byte(newline))
}

func decodeAnswer(line []byte) (string, error) {
	answer, err := input.Secret(line)
	if err != nil {
		return "", errors.New("the answer is not in UTF-8; set the terminal or the pipe to that encoding")
	}
	return answer, nil
}

// readSecret reads a secret from a file, or asks for it without echo.
func (p *prompter) readSecret(file, fileFlag, prompt string) (string, error) {
	if file != "" {
		b, err := userfile.Read(file, userfile.Small)
		if err != nil {
			return "", fmt.Errorf("--%s: %w", fileFlag, err)
		}
		secret, err := input.Secret(b)
		if err != nil {
			return "", fmt.Errorf("--%s: %s: %w", fileFlag, file, err)
		}
		if secret == "" {
			return "", fmt.Errorf("--%s: %s is empty", fileFlag, file)
		}
		return secret, nil
	}
	if f, isFile := p.in.(*os.File); p.interactive && isFile && term.IsTerminal(int(f.Fd())) {
		return p.readHidden(f, prompt)
	}
	secret, err := "", errNoAnswer
	if p.interactive {
		// No timeout: a password manager at the other end of a pipe may wait to be unlocked.
		secret, err = p.readLineUntil(prompt+": ", nil)
	}
	if errors.Is(err, errNoAnswer) {
		return "", usagef("--%s is required", fileFlag)
	}
	return secret, err
}

// readHidden reads a line from a terminal without echo. It restores the terminal
// even if the user interrupts the question.
func (p *prompter) readHidden(terminal *os.File, prompt string) (string, error) {
	fd := int(terminal.Fd())
	before, err := term.GetState(fd)
	if err != nil {
		return "", fmt.Errorf("read the state of the terminal: %w", err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	disarm := context.AfterFunc(ctx, func() {
		_ = term.Restore(fd, before)
		os.Exit(ExitError) // the read below cannot be interrupted
	})
	defer disarm()
	fmt.Fprint(p.out, prompt+": ")
	b, err := term.ReadPassword(fd)
	fmt.Fprintln(p.out)
	if err != nil {
		return "", fmt.Errorf("read the answer: %w", err)
	}
	return decodeAnswer(b)
}
