package kit

// sudoCaller is the user who ran this program with sudo.
type sudoCaller struct{ name, home string }

// BecomeCaller goes on as the user who ran this program with sudo, and with that user's login. It returns
// the user's name, or "" if there is none.
func (s *Session) BecomeCaller() (string, error) {
	caller, err := leaveSudo(s.Env.Getenv)
	if err != nil || caller == nil {
		return "", err
	}
	getenv := s.Env.Getenv
	s.Env.Getenv = func(name string) string {
		switch name {
		case "HOME":
			return caller.home
		case "PATH": // sudo has replaced it, so it says nothing about the user's
			return ""
		}
		return getenv(name)
	}
	s.Config.getenv, s.Config.Loaded = s.Env.Getenv, nil
	return caller.name, nil
}
