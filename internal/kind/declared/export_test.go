package declared

// RecordedImage is the value of the flag -record.
var RecordedImage = record
