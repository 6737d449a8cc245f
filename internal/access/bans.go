package access

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"parley/proto"
)

// Target is a name or a network. The zero value matches nobody.
type Target struct {
	name    string
	network netip.Prefix
}

// UnmarshalText accepts a name, a network, or an address, which stands for its [Source].
func (t *Target) UnmarshalText(text []byte) (err error) {
	*t = Target{}
	if proto.ValidName(text) {
		t.name = string(text)
	} else if ip, bad := netip.ParseAddr(string(text)); bad == nil {
		t.network = Source(ip)
	} else if t.network, err = parseNetwork(string(text)); err != nil {
		return fmt.Errorf("%q is not a name, an address without a port, or a network such as 192.0.2.0/24", text)
	}
	return nil
}

// MarshalText implements [encoding.TextMarshaler].
func (t Target) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

func (t Target) String() string {
	if t.network.IsValid() {
		return t.network.String()
	}
	return t.name
}

// Matches reports whether t means a client with this name and address.
func (t Target) Matches(name string, ip netip.Addr) bool {
	return name != "" && name == t.name || t.network.Contains(plain(ip))
}

// Reason is the operator's explanation of a kick or a ban, which the client gets (P-75).
type Reason string

var reasonForm = regexp.MustCompile(`^[ -~]{0,200}$`)

// UnmarshalText accepts only what a server may send (P-16).
func (r *Reason) UnmarshalText(text []byte) error {
	if !reasonForm.Match(text) {
		return errors.New("a reason has at most 200 printable ASCII characters, because some clients can read no others")
	}
	*r = Reason(text)
	return nil
}

// Ban excludes a name or a network.
type Ban struct {
	Target Target    `json:"target"`
	Until  time.Time `json:"until,omitzero"` // zero is for ever
	Reason Reason    `json:"reason,omitempty"`
}

// End returns the end of the ban as clients read it, or nothing.
func (b Ban) End() string {
	if b.Until.IsZero() {
		return ""
	}
	return b.Until.UTC().Format(time.RFC3339)
}

// Line returns the last line for a banned client (P-75).
func (b Ban) Line() string { return proto.WithDetails(proto.CmdBanned, b.End(), string(b.Reason)) }

func (b Ban) expired(now time.Time) bool { return !b.Until.IsZero() && !now.Before(b.Until) }

// Bans is a list of bans. Its methods never change it, so goroutines may share one.
type Bans []Ban

// BanIndex finds the ban of a client in a long list. The zero value bans nobody. It never
// changes, so goroutines may share one.
type BanIndex struct {
	all     Bans
	places  map[Target][]int // in all
	lengths lengths
}

// Index returns an index of the bans.
func (all Bans) Index() BanIndex {
	x := BanIndex{all: all, places: make(map[Target][]int, len(all))}
	for i, b := range all {
		x.places[b.Target] = append(x.places[b.Target], i)
		x.lengths.add(b.Target.network)
	}
	return x
}

// Line returns the last line for a client with this name and address, or nothing if it is not
// banned. The name may be empty. Of several bans, the first one counts.
func (x *BanIndex) Line(now time.Time, name string, ip netip.Addr) string {
	first := len(x.all)
	look := func(t Target) {
		for _, i := range x.places[t] {
			if !x.all[i].expired(now) {
				first = min(first, i)
			}
		}
	}
	if name != "" {
		look(Target{name: name})
	}
	for network := range x.lengths.around(ip) {
		look(Target{network: network})
	}
	if first == len(x.all) {
		return ""
	}
	return x.all[first].Line()
}

// At returns the bans that have not expired.
func (x *BanIndex) At(now time.Time) Bans {
	return slices.DeleteFunc(append(Bans{}, x.all...), func(b Ban) bool { return b.expired(now) })
}

// Without returns the bans of all other targets.
func (all Bans) Without(t Target) Bans {
	return slices.DeleteFunc(slices.Clone(all), func(b Ban) bool { return b.Target == t })
}

// OpenBans returns the bans in a file. It creates a missing file, so that a wrong path shows
// before the first ban.
func OpenBans(file string) (all Bans, err error) {
	text, err := ReadText(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, Bans{}.Save(file)
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("%s: %w; repair the file, or delete it to lift all bans", file, err)
	}
	return all, nil
}

// Save replaces a file. After a crash, it has either the old bans or the new ones.
func (all Bans) Save(file string) error {
	if _, err := os.Readlink(file); err == nil { // a rename would replace the link itself
		if file, err = filepath.EvalSymlinks(file); err != nil {
			return fmt.Errorf("%w; name the file itself instead of a link to it", err)
		}
	}
	f, err := os.OpenFile(file+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	out := json.NewEncoder(f)
	out.SetIndent("", "  ")
	if err := errors.Join(out.Encode(all), f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	if err := os.Rename(f.Name(), file); err != nil {
		return err
	}
	// Otherwise a power failure could undo the rename. Windows cannot flush a folder, and the bans hold anyway.
	if folder, err := os.Open(filepath.Dir(file)); err == nil {
		_ = errors.Join(folder.Sync(), folder.Close())
	}
	return nil
}
