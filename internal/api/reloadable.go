package api

import "github.com/pleiad/pleiad/internal/model"

// authInfo returns Auth with the current identity providers.
func (s *server) authInfo() model.AuthInfo {
	info := s.Auth
	if s.Providers != nil {
		info.Providers = s.Providers()
	}
	return info
}

// withCompanyCAs extends a bundle, so that it verifies every certificate that people can get
// from this server.
func (s *server) withCompanyCAs(bundle []byte) []byte {
	if s.CompanyCAs == nil {
		return bundle
	}
	return append(bundle, s.CompanyCAs()...)
}
