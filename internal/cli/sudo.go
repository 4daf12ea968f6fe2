package cli

// sudoCaller is the user who ran this program with sudo.
type sudoCaller struct{ name, home string }

// becomeCaller goes on as the user who ran this program with sudo, and with that user's login. It returns
// the user's name, or "" if there is none.
func (s *session) becomeCaller() (string, error) {
	caller, err := leaveSudo(s.env.Getenv)
	if err != nil || caller == nil {
		return "", err
	}
	getenv := s.env.Getenv
	s.env.Getenv = func(name string) string {
		switch name {
		case "HOME":
			return caller.home
		case "PATH": // sudo has replaced it, so it says nothing about the user's
			return ""
		}
		return getenv(name)
	}
	s.config.getenv, s.config.loaded = s.env.Getenv, nil
	return caller.name, nil
}
